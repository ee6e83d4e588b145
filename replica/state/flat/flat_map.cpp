#include "replica/state/flat/flat_map.hpp"

#include "replica/state/flat/flat_dots.hpp"

#include <algorithm>

namespace weft {
namespace {

byte_view behind_varints(byte_view in, int count) {
    std::size_t at = 0;
    while (count > 0) count -= in[at++] < std::byte{0x80} ? 1 : 0;
    return in.subspan(at);
}

byte_view behind_dot(byte_view in) {
    return behind_varints(in, (in[0] & std::byte{1}) == std::byte{0} ? 1 : 4);
}

} // namespace

[[gnu::flatten]] flat_map::flat_map(byte_view record, const flat_tables& tables)
    : tables_(&tables), record_(record) {
    const byte_view mark = behind_varints(record, 2).subspan(sizeof(hlc));
    *this = map_in(mark[0] == std::byte{0} ? mark.subspan(1) : behind_dot(mark.subspan(1)));
}

flat_map flat_map::map_in(byte_view cell) const {
    flat_map out = *this;
    out.shape_ = tables_->shape(flat_table::number_at(cell.data()));
    out.cells_ = {cell.data(), out.shape_->size()};
    return out;
}

[[gnu::flatten]] const flat_field* flat_map::next_named(std::string_view name,
                                                        const flat_field* after) const {
    const std::uint64_t head = first_bytes(name);
    const flat_field* const end = std::to_address(shape_->end());
    for (const flat_field* at =
             after != nullptr
                 ? after + 1
                 : std::ranges::lower_bound(shape_->data(), end, head, {}, &flat_field::head);
         at != end && at->head == head; ++at) {
        const std::string_view there = at->key.name();
        if (there.size() == name.size() && (name.size() <= sizeof head || there == name)) return at;
    }
    return nullptr;
}

[[gnu::flatten]] const flat_field* flat_map::find(const child_ref& name) const {
    const flat_field* out = next_named(name.name, nullptr);
    while (out != nullptr && out->key.type() != name.type) out = next_named(name.name, out);
    return out;
}

std::optional<flat_cell> flat_map::locate(std::span<const std::string_view> path, type_id type,
                                          short_vector<byte_view, 4>* moving) const {
    auto enter = [moving](const flat_table& table, std::size_t index) {
        if (moving != nullptr) moving->push_back(table.ends_from(index));
        return table.cell(index);
    };
    std::optional<flat_cell> out;
    for (std::size_t depth = 0; depth < path.size(); ++depth) {
        type_id here = depth + 1 == path.size() ? type : container_of(path[depth + 1]);
        if (here.kind == type_kind::list_objects) here = {type_kind::list};
        if (!out || out->form == cell_form::map) {
            const flat_map in = out ? map_in(out->content) : *this;
            const flat_field* field = in.find({path[depth], here});
            if (field == nullptr) return std::nullopt;
            out = flat_cell{field->form, enter(in.cells_, in.index_of(*field))};
            continue;
        }
        if (out->form != cell_form::list) return std::nullopt;
        const flat_table elements = elements_in(out->content);
        const item_id item{author_of(dot_in(out->content).at.replica),
                           item_in_object_name(path[depth]).clock};
        if (item.clock >= elements.size() ||
            path[depth] != object_name(static_cast<std::uint8_t>(here.kind), item))
            return std::nullopt;
        out = object_in(enter(elements, item.clock), here);
        if (!out) break;
    }
    return out;
}

// The encoder has checked the texts, and to check JSON again would take as long as to parse it.
value flat_map::value_in(byte_view write) {
    const byte_view content = behind_dot(write);
    const auto kind = static_cast<value_kind>(content[0]);
    if (kind == value_kind::text) return as_text(behind_varints(content.subspan(1), 1));
    if (kind == value_kind::json) {
        const value lent = value::lent(kind, behind_varints(content.subspan(1), 1));
        return value(lent); // a copy owns its content
    }
    byte_reader in(content.subspan(kind == value_kind::integer ? 1 : 0));
    return kind == value_kind::integer ? value(in.zigzag()) : decode_value(in);
}

void flat_map::add_shapes(number_list& out) const {
    out.push_back(static_cast<std::uint16_t>(cells_.head()));
    for (const flat_field& one : *shape_) {
        if (one.form == cell_form::map || one.form == cell_form::list)
            add_shapes({one.form, cell(one)}, out);
    }
}

void flat_map::add_shapes(const flat_cell& of, number_list& out) const {
    if (of.form == cell_form::map) return map_in(of.content).add_shapes(out);
    if (of.form != cell_form::list) return;
    const flat_table elements = elements_in(of.content);
    for (std::size_t at = 0; at < elements.size(); ++at) {
        const byte_view one = elements.cell(at); // its form, and for an object the type
        if (const auto form = std::to_integer<std::uint8_t>(one[0]); form != 0)
            add_shapes({cell_form{form}, one.subspan(2)}, out);
    }
}

flat_map::number_list flat_map::shape_numbers() const {
    number_list out;
    add_shapes(out);
    return out;
}

bool flat_map::is_plain() const {
    return std::ranges::all_of(shape_numbers(), [this](std::uint16_t number) {
        return std::ranges::all_of(*tables_->shape(number), [](const flat_field& one) {
            return is_plain_kind(one.key.type().kind);
        });
    });
}

stamped_dot flat_map::base() const {
    byte_reader in(record_);
    return read_flat_base(in, *tables_);
}

stamped_dot flat_map::dot_in(byte_view cell) const {
    byte_reader in(cell);
    return read_flat_dot(in, base(), *tables_);
}

flat_table flat_map::elements_in(byte_view list) {
    const std::byte* head = behind_dot(list).data();
    return {head, flat_table::number_at(head)};
}

std::optional<flat_cell> flat_map::object_in(byte_view element, type_id type) {
    byte_reader in(element);
    const std::uint8_t form = in.u8();
    if (form == 0 || decode_type(in) != type) return std::nullopt;
    return flat_cell{cell_form{form}, element.subspan(in.position())};
}

} // namespace weft
