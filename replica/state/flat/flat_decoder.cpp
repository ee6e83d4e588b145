// How a flat record becomes a tree.
#include "base/check.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/part_codec.hpp"
#include "replica/state/path_codec.hpp"

#include <utility>

namespace weft {
namespace {

std::size_t read_u16(byte_reader& in) {
    const std::size_t low = in.u8();
    return low + (std::size_t{in.u8()} << 8U);
}

// Gives the cells of a table one after the other. `in` stands behind the table's head.
class table_reader {
public:
    table_reader(byte_reader& in, std::size_t cells) : ends_(in.raw(2 * cells)), in_(&in) {}

    [[nodiscard]] byte_reader next() {
        const std::size_t begin = std::exchange(end_, read_u16(ends_));
        return byte_reader(in_->raw(end_ - begin)); // an end before the last one wraps around
    }

private:
    byte_reader ends_;
    byte_reader* in_;
    std::size_t end_ = 0;
};

bool may_have_form(type_kind kind, cell_form form) {
    switch (form) {
        case cell_form::write: return is_register(kind);
        case cell_form::map: return kind == type_kind::map;
        case cell_form::list: return kind == type_kind::list;
        case cell_form::saved: return !is_container(kind);
        case cell_form::sums: return kind == type_kind::lww_register;
    }
    return false;
}

// Malformed bytes are an error of the reader that a function gets.
class flat_decoder {
public:
    flat_decoder(const stamped_dot& base, const flat_tables& tables)
        : tables_(&tables), base_(base) {}

    [[nodiscard]] stamped_dot read_dot(byte_reader& in) const {
        return read_flat_dot(in, base_, *tables_);
    }

    [[nodiscard]] map_store read_map(byte_reader& in, std::size_t depth,
                                     const field_filter& wanted = {}) const {
        map_store out;
        const flat_shape* shape = tables_->shape(read_u16(in));
        if (shape == nullptr) {
            in.reject("an unknown shape");
            return out;
        }
        table_reader table(in, shape->size());
        for (const flat_field& field : *shape) {
            byte_reader cell = table.next();
            if (!in.good()) break;
            if (wanted && !wanted(field.key.name())) continue;
            if (!read_cell(cell, {field.key.name(), field.key.type()}, field.form, depth, out))
                in.reject("a malformed field");
        }
        return out;
    }

    // Adds the cell's objects to a map that lies at `depth`. False if the cell is malformed.
    [[nodiscard]] bool read_cell(byte_reader& in, const child_ref& name, cell_form form,
                                 std::size_t depth, map_store& into) const {
        if (depth >= path_parts_max || !may_have_form(name.type.kind, form)) return false;
        if (form == cell_form::write) {
            const auto [at, stamp] = read_dot(in);
            add(into, name, {register_store<value>{at, {stamp, decode_value(in)}}});
        } else if (form == cell_form::map) {
            add(into, name, {read_map(in, depth + 1)});
        } else if (form == cell_form::list) {
            read_list(in, name, depth + 1, into);
        } else {
            object leaf = decode_part_content(in, {name.type, form == cell_form::sums});
            if (!in.good() || leaf.is_partial()) return false;
            add(into, name, std::move(leaf));
        }
        return in.good() && in.at_end();
    }

private:
    static void add(map_store& into, const child_ref& name, object content) {
        const child_entry* last = into.children().last();
        const bool is_behind = last == nullptr || child_less()(last->key, name);
        object& there = is_behind ? into.append(name, std::move(content))
                                  : (into.find_or_insert(name) = std::move(content));
        into.settle(name, there, false);
    }

    void read_list(byte_reader& in, const child_ref& name, std::size_t depth,
                   map_store& into) const {
        const dot written = read_dot(in).at;
        const std::size_t size = read_u16(in);
        table_reader table(in, size);
        map_store objects = map_store::of_list();
        insertion all;
        for (item_id item{author_of(written.replica), 0}; item.clock < size; ++item.clock) {
            byte_reader cell = table.next();
            if (const std::uint8_t form = cell.u8(); form == 0) {
                all.values.push_back(decode_value(cell));
            } else {
                const type_id type = decode_type(cell);
                const std::string inner = object_name(static_cast<std::uint8_t>(type.kind), item);
                all.values.push_back(value::of_object(inner));
                if (!read_cell(cell, {inner, type}, cell_form{form}, depth, objects))
                    cell.reject("a malformed object");
            }
            if (!cell.good() || !cell.at_end()) return in.reject("a malformed element");
        }
        all.run.kind = item_kind::element;
        all.run.values = all.values;
        sequence_store list;
        shown_effect unused{.is_wanted = false};
        list.insert(written, all, nothing_seen{}, nullptr, unused);
        add(into, name, {std::move(list)});
        if (!objects.empty())
            add(into, {name.name, {type_kind::list_objects}}, {std::move(objects)});
    }

    const flat_tables* tables_;
    stamped_dot base_;
};

} // namespace

std::optional<decoded_record> decode_flat(byte_view record, const flat_tables& tables,
                                          const field_filter& wanted) {
    byte_reader in(record);
    const flat_decoder parts(read_flat_base(in, tables), tables);
    decoded_record out;
    if (in.u8() != 0) out.moments.insert({parts.read_dot(in).at, never_ms});
    out.map = {parts.read_map(in, 1, wanted)};
    if (!in.good() || !in.at_end()) return std::nullopt;
    return out;
}

map_store flat_map::decode(const flat_field& only) const {
    map_store out;
    byte_reader in(cell(only));
    WEFT_CHECK(flat_decoder(base(), *tables_)
                   .read_cell(in, {only.key.name(), only.key.type()}, only.form, 1, out));
    return out;
}

} // namespace weft
