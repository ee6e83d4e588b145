// How a tree becomes a flat record.
#include "replica/state/field_value.hpp"
#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/flat_record.hpp"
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
std::optional<cell_form> cell_form_of(const child_entry& one) {
    const type_kind kind = one.key.type().kind;
    if (kind == type_kind::map) return cell_form::map;
    if (is_container(kind) || exceeds_any_cell(one.value) || has_erased_items(one.value))
        return std::nullopt;
    if (const auto* writes = one.value.writes()) {
        if (writes->size() > 1) return std::nullopt;
        if (one.value.summed() != nullptr) return cell_form::sums;
        if (any_present(*writes)) return cell_form::write;
    }
    return kind == type_kind::list && is_only_appended(one.value.as<sequence_store>())
               ? cell_form::list
               : cell_form::saved;
}

// Most cells are of the change that has created the record. It looks at `left` objects at most.
void find_oldest_write(const map_store& in, std::size_t& left, std::optional<stamped_dot>& out) {
    for (auto at = in.children().begin(); left > 0 && at != in.children().end(); ++at) {
        --left;
        if (const auto* below = std::get_if<map_store>(&at->value.data()))
            find_oldest_write(*below, left, out);
        const auto* writes = std::get_if<register_store<value>>(&at->value.data());
        if (writes == nullptr || writes->empty()) continue;
        const auto& one = *writes->begin();
        if (!out || std::tie(one.payload.at, one.at) < std::tie(out->stamp, out->at))
            out = {one.at, one.payload.at};
    }
}

// Each function gives false if the record has no flat form.
class flat_encoder {
public:
    flat_encoder(flat_tables::numbering& numbers, const stamped_dot& base)
        : numbers_(&numbers), base_(base) {}

    [[nodiscard]] bool write_record(byte_writer& out, const map_store& fields,
                                    const expiry_store& moments) {
        if (moments.size() > 1 || (!moments.empty() && moments.begin()->payload != never_ms))
            return false;
        write_flat_base(out, base_, *numbers_);
        out.varint(moments.size());
        for (const auto& mark : moments) write_dot(out, {mark.at, base_.stamp});
        return write_map(out, fields) && out.size() <= limits::flat_record_bytes_max;
    }

private:
    void write_dot(byte_writer& out, const stamped_dot& one) {
        write_flat_dot(out, one, base_, *numbers_);
    }

    [[nodiscard]] bool write_map(byte_writer& out, const map_store& map) {
        if (map.children().size() > 2 * limits::flat_fields_max) return false;
        auto is_field = [](const child_entry& one) { // a list writes its objects
            return one.key.type().kind != type_kind::list_objects;
        };
        const auto fields =
            static_cast<std::size_t>(std::ranges::count_if(map.children(), is_field));
        if (fields > limits::flat_fields_max) return false;
        flat_shape shape;
        table_writer table(out, fields);
        std::size_t entries = 0; // of `map`
        for (const child_entry& one : map.children()) {
            if (!is_field(one)) continue;
            const std::optional<cell_form> form = cell_form_of(one);
            const std::size_t held = form ? write_cell(out, map, one, *form) : 0;
            if (!form || held == 0 || !table.end_cell()) return false;
            entries += held;
            shape.push_back({one.key, *form});
        }
        table.set_head(numbers_->number_of(shape));
        return entries == map.children().size();
    }

    // Gives how many children of `around` the cell holds: a list brings its objects. 0 in place of false.
    [[nodiscard]] std::size_t write_cell(byte_writer& out, const map_store& around,
                                         const child_entry& one, cell_form form) {
        if (form == cell_form::map) return write_map(out, one.value.as<map_store>()) ? 1 : 0;
        if (form == cell_form::list) {
            const object* objects = around.find({one.key.name(), {type_kind::list_objects}});
            if (!write_list(out, one.value.as<sequence_store>(),
                            objects != nullptr ? objects->as<map_store>() : map_store()))
                return 0;
            return objects != nullptr ? 2 : 1;
        }
        if (form == cell_form::write) {
            const auto& write = *one.value.writes()->begin();
            write_dot(out, {write.at, write.payload.at});
            encode(out, write.payload.content);
        } else {
            one.value.encode_to(out);
        }
        return 1;
    }

    [[nodiscard]] bool write_list(byte_writer& out, const sequence_store& list,
                                  const map_store& objects) {
        const std::size_t size = list.items().size().points;
        if (size > limits::flat_cells_max) return false;
        write_dot(out, {list.written().begin()->at, base_.stamp});
        table_writer table(out, size);
        table.set_head(size);
        std::size_t entries = 0; // of `objects`
        bool fits = true;
        list.items().for_each_shown(0, [&](item_id item, std::string_view, const value* element) {
            if (const child_entry* inner = object_of(item, *element, objects)) {
                const std::size_t held = write_element(out, objects, *inner);
                entries += held;
                fits = held > 0;
            } else {
                out.u8(0);
                encode(out, *element);
            }
            return fits = fits && table.end_cell();
        });
        return fits && entries == objects.children().size();
    }

    // The object that an element names, if the name follows from the item and the object's type.
    [[nodiscard]] static const child_entry* object_of(item_id item, const value& element,
                                                      const map_store& objects) {
        const std::optional<std::string_view> name = element.as_object();
        if (!name) return nullptr;
        const auto at = objects.children().lower_bound(child_ref{*name, before_all_types});
        const bool is_its =
            at != objects.children().end() && at->key.name() == *name &&
            *name == object_name(static_cast<std::uint8_t>(at->key.type().kind), item);
        return is_its ? &*at : nullptr;
    }

    // As write_cell.
    [[nodiscard]] std::size_t write_element(byte_writer& out, const map_store& objects,
                                            const child_entry& one) {
        const std::optional<cell_form> form = cell_form_of(one);
        if (!form) return 0;
        out.u8(static_cast<std::uint8_t>(*form));
        encode(out, one.key.type());
        return write_cell(out, objects, one, *form);
    }

    flat_tables::numbering* numbers_;
    stamped_dot base_;
};

} // namespace

std::optional<bytes> encode_flat(const map_store& fields, const expiry_store& moments,
                                 flat_tables::numbering& numbers) {
    std::size_t left = limits::flat_cells_max;
    std::optional<stamped_dot> oldest;
    find_oldest_write(fields, left, oldest);
    byte_writer out;
    if (!flat_encoder(numbers, oldest.value_or(stamped_dot())).write_record(out, fields, moments))
        return std::nullopt;
    return out.take();
}

} // namespace weft
