// How a tree or an outline becomes a flat record.
#include "replica/state/field_value.hpp"
#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/flat/record_outline.hpp"
#include "replica/state/flat/table_writer.hpp"

#include <algorithm>
#include <tuple>

namespace weft {
namespace {

constexpr std::size_t cell_bytes_min = limits::flat_record_bytes_max / limits::flat_cells_max;

// Whether the object is too large for a cell, as far as that shows without a pass over it.
bool exceeds_any_cell(const object& leaf) {
    constexpr std::size_t sequence_bytes_max = 16 * limits::flat_record_bytes_max;
    if (const auto* writes = leaf.writes())
        return std::ranges::any_of(*writes, [](const auto& one) {
            return one.payload.content.content_bytes() > limits::flat_record_bytes_max;
        });
    if (const auto* items = std::get_if<sequence_store>(&leaf.data()))
        return items->items().state_bytes() > sequence_bytes_max;
    auto are_many = [](const auto& elements) {
        std::size_t size = 0;
        return std::ranges::any_of(elements, [&](const auto& one) {
            return (size += cell_bytes_min + one.key.content_bytes()) >
                   limits::flat_record_bytes_max;
        });
    };
    if (const auto* adds = std::get_if<add_wins_store<value>>(&leaf.data())) return are_many(*adds);
    const auto* marks = std::get_if<remove_wins_elements>(&leaf.data());
    return marks != nullptr && are_many(marks->marks());
}

// Where the next insertion goes among erased items depends on what was typed last, which no cell keeps.
bool has_erased_items(const object& leaf) {
    bool out = false;
    if (const auto* items = std::get_if<sequence_store>(&leaf.data()))
        items->items().for_each_run([&out](const item_run& run) { out = out || run.deleted; });
    return out;
}

// Whether one insertion of all its elements, under its only dot, would make this list.
bool is_only_appended(const sequence_store& list) {
    if (list.written().size() != 1 || list.items().has_moved_objects()) return false;
    item_id next{author_of(list.written().begin()->at.replica), 0};
    bool out = true;
    list.items().for_each_run([&](const item_run& run) {
        const item_id last = next.clock == 0 ? no_item : item_id{next.author, next.clock - 1};
        out = out && run.kind == item_kind::element && run.first == next && run.after == last &&
              run.before == no_item;
        next.clock += run.items();
    });
    return out;
}

// Nothing if the object cannot lie in a cell.
std::optional<cell_form> cell_form_of(const auto& one) {
    const type_kind kind = one.key.type().kind;
    if (kind == type_kind::map) return cell_form::map;
    if (is_container(kind) || exceeds_any_cell(one.value) || has_erased_items(one.value))
        return std::nullopt;
    if (const auto* writes = one.value.writes()) {
        if (writes->size() > 1) return std::nullopt;
        if (one.value.summed() != nullptr) return cell_form::sums;
        if (any_present(*writes)) return cell_form::write;
    }
    return kind == type_kind::list && is_only_appended(one.value.template as<sequence_store>())
               ? cell_form::list
               : cell_form::saved;
}

// The encoder reads both forms of a map through these.
const map_store::children_type& fields_in(const child_entry& map) {
    return map.value.as<map_store>().children();
}
std::span<const outline_entry> fields_in(const outline_entry& map) { return map.children; }
auto first_named(const map_store::children_type& in, std::string_view name) {
    return in.lower_bound(child_ref{name, before_all_types});
}
auto first_named(std::span<const outline_entry> in, std::string_view name) {
    return std::ranges::lower_bound(in, name, {},
                                    [](const outline_entry& one) { return one.key.name(); });
}

// Most cells are of the change that has created the record. It looks at `left` objects at most.
void find_oldest_write(const auto& fields, std::size_t& left, std::optional<stamped_dot>& out) {
    for (auto at = fields.begin(); left > 0 && at != fields.end(); ++at) {
        --left;
        if (is_container(at->key.type().kind)) find_oldest_write(fields_in(*at), left, out);
        const auto* writes = std::get_if<register_store<value>>(&at->value.data());
        if (writes == nullptr || writes->empty()) continue;
        const auto& one = *writes->begin();
        if (!out || std::tie(one.payload.at, one.at) < std::tie(out->stamp, out->at))
            out = {one.at, one.payload.at};
    }
}

// Each function gives false if the record has no flat form.
template <class Fields>
class flat_encoder {
public:
    [[nodiscard]] static std::optional<bytes> encode_record(const Fields& fields,
                                                            const expiry_store& moments,
                                                            flat_tables::numbering& numbers) {
        constexpr std::size_t usual_record_bytes = 512;
        if (moments.size() > 1 || (!moments.empty() && moments.begin()->payload != never_ms))
            return std::nullopt;
        std::size_t left = limits::flat_cells_max;
        std::optional<stamped_dot> oldest;
        find_oldest_write(fields, left, oldest);
        flat_encoder self(numbers, oldest.value_or(stamped_dot()));
        byte_writer out;
        out.reserve(usual_record_bytes);
        write_flat_base(out, self.base_, numbers);
        out.varint(moments.size());
        for (const auto& mark : moments) self.write_dot(out, {mark.at, self.base_.stamp});
        if (!self.write_map(out, fields) || out.size() > limits::flat_record_bytes_max)
            return std::nullopt;
        return out.take();
    }

private:
    using place = decltype(std::declval<const Fields&>().begin());

    flat_encoder(flat_tables::numbering& numbers, const stamped_dot& base)
        : numbers_(&numbers), base_(base) {}

    void write_dot(byte_writer& out, const stamped_dot& one) {
        write_flat_dot(out, one, base_, *numbers_);
    }

    [[nodiscard]] bool write_map(byte_writer& out, const Fields& map) {
        if (map.size() > 2 * limits::flat_fields_max) return false;
        auto is_field = [](const auto& one) { // a list writes its objects
            return one.key.type().kind != type_kind::list_objects;
        };
        const auto fields = static_cast<std::size_t>(std::ranges::count_if(map, is_field));
        if (fields > limits::flat_fields_max) return false;
        flat_shape shape;
        shape.reserve(fields);
        table_writer table(out, fields);
        std::size_t entries = 0; // of `map`
        for (place at = map.begin(); at != map.end(); ++at) {
            if (!is_field(*at)) continue;
            const std::optional<cell_form> form = cell_form_of(*at);
            const std::size_t held = form ? write_cell(out, map, at, *form) : 0;
            if (!form || held == 0 || !table.end_cell()) return false;
            entries += held;
            shape.emplace_back(at->key, *form);
        }
        table.set_head(numbers_->number_of(shape));
        return entries == map.size();
    }

    // Gives how many entries of `around` the cell holds: a list brings its objects. 0 in place of false.
    [[nodiscard]] std::size_t write_cell(byte_writer& out, const Fields& around, const place& at,
                                         cell_form form) {
        const object& content = at->value;
        if (form == cell_form::map) return write_map(out, fields_in(*at)) ? 1 : 0;
        if (form == cell_form::list) {
            const auto& list = content.as<sequence_store>();
            place next = at;
            ++next;
            if (next == around.end() ||
                !child_less::equal(next->key, child_ref{at->key.name(), {type_kind::list_objects}}))
                return write_list(out, list, {}) ? 1 : 0;
            return write_list(out, list, fields_in(*next)) ? 2 : 0;
        }
        if (form == cell_form::write) {
            const auto& write = *content.writes()->begin();
            write_dot(out, {write.at, write.payload.at});
            encode(out, write.payload.content);
        } else {
            content.encode_to(out);
        }
        return 1;
    }

    [[nodiscard]] bool write_list(byte_writer& out, const sequence_store& list,
                                  const Fields& objects) {
        const std::size_t size = list.items().size().points;
        if (size > limits::flat_cells_max) return false;
        write_dot(out, {list.written().begin()->at, base_.stamp});
        table_writer table(out, size);
        table.set_head(size);
        std::size_t entries = 0; // of `objects`
        bool fits = true;
        list.items().for_each_shown(0, [&](item_id item, std::string_view, const value* element) {
            if (const place inner = object_of(item, *element, objects); inner != objects.end()) {
                const std::size_t held = write_element(out, objects, inner);
                entries += held;
                fits = held > 0;
            } else {
                out.u8(0);
                encode(out, *element);
            }
            return fits = fits && table.end_cell();
        });
        return fits && entries == objects.size();
    }

    // The object that an element names, if the name follows from the item and the object's type.
    [[nodiscard]] static place object_of(item_id item, const value& element,
                                         const Fields& objects) {
        const std::optional<std::string_view> name = element.as_object();
        if (!name) return objects.end();
        const place at = first_named(objects, *name);
        const bool is_its =
            at != objects.end() && at->key.name() == *name &&
            *name == object_name(static_cast<std::uint8_t>(at->key.type().kind), item);
        return is_its ? at : objects.end();
    }

    // As write_cell.
    [[nodiscard]] std::size_t write_element(byte_writer& out, const Fields& objects,
                                            const place& at) {
        const std::optional<cell_form> form = cell_form_of(*at);
        if (!form) return 0;
        out.u8(static_cast<std::uint8_t>(*form));
        encode(out, at->key.type());
        return write_cell(out, objects, at, *form);
    }

    flat_tables::numbering* numbers_;
    stamped_dot base_;
};

} // namespace

std::optional<bytes> encode_flat(const map_store& fields, const expiry_store& moments,
                                 flat_tables::numbering& numbers) {
    return flat_encoder<map_store::children_type>::encode_record(fields.children(), moments,
                                                                 numbers);
}

std::optional<bytes> encode_flat(const outline_entry& map, const expiry_store& moments,
                                 flat_tables::numbering& numbers) {
    return flat_encoder<std::span<const outline_entry>>::encode_record(map.children, moments,
                                                                       numbers);
}

} // namespace weft
