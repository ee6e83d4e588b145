#pragma once
#include "base/short_vector.hpp"
#include "replica/state/flat/flat_tables.hpp"
#include "replica/types/replica_identity.hpp"

#include <span>

// Reads a flat record in place. Unlike decode_flat it trusts the bytes: this member has encoded them,
// and on disk they have a checksum.
namespace weft {

// The cells of a map or list in a flat record.
class flat_table {
public:
    flat_table() = default;
    // `head` points to the table's first byte.
    flat_table(const std::byte* head, std::size_t cells) : ends_(head + 2), size_(cells) {}

    // The 16 bits at that place, as a table has its head and its ends.
    [[nodiscard]] static std::size_t number_at(const std::byte* at) {
        return std::to_integer<std::size_t>(at[0]) + (std::to_integer<std::size_t>(at[1]) << 8U);
    }
    // The number of a map's shape, or the size of a list.
    [[nodiscard]] std::size_t head() const { return number_at(ends_ - 2); }
    // The number of cells.
    [[nodiscard]] std::size_t size() const { return size_; }
    // The bytes of a cell.
    [[nodiscard]] byte_view cell(std::size_t index) const {
        const std::size_t begin = index == 0 ? 0 : number_at(ends_ + (2 * index) - 2);
        return {ends_ + (2 * size_) + begin, number_at(ends_ + (2 * index)) - begin};
    }
    // The ends that move if that cell changes its size.
    [[nodiscard]] byte_view ends_from(std::size_t index) const {
        return {ends_ + (2 * index), 2 * (size_ - index)};
    }

private:
    const std::byte* ends_ = nullptr;
    std::size_t size_ = 0;
};

// The kinds that the builder takes. Others are decoded for each read, and thawed by each write, so a record
// with one of them is flat only in a block.
[[nodiscard]] constexpr bool is_plain_kind(type_kind kind) {
    return is_register(kind) || kind == type_kind::map || kind == type_kind::list ||
           kind == type_kind::list_objects || kind == type_kind::remove_wins_map;
}

// An object somewhere in a flat record.
struct flat_cell {
    cell_form form;
    byte_view content;
};

// A map in a flat record. It borrows the record and its tables.
class flat_map {
public:
    flat_map() = default;
    // The map of the whole record.
    flat_map(byte_view record, const flat_tables& tables);

    explicit operator bool() const { return shape_ != nullptr; }
    // In the order of their names. The functions below take one of these.
    [[nodiscard]] std::span<const flat_field> fields() const { return *shape_; }
    // The first one with that name, or the next one after another. Null if there is none.
    [[nodiscard]] const flat_field* next_named(std::string_view name,
                                               const flat_field* after) const;
    // Null if the map has no such field.
    [[nodiscard]] const flat_field* find(const child_ref& name) const;
    // The bytes of a field.
    [[nodiscard]] byte_view cell(const flat_field& of) const { return cells_.cell(index_of(of)); }
    // The object at `path` below this map. `moving` gets the ends that depend on its size.
    [[nodiscard]] std::optional<flat_cell> locate(std::span<const std::string_view> path,
                                                  type_id type,
                                                  short_vector<byte_view, 4>* moving) const;

    // The map in a cell, anywhere in this record.
    [[nodiscard]] flat_map map_in(byte_view cell) const;
    // A copy of the value in the cell of a write.
    [[nodiscard]] static value value_in(byte_view write);
    // The write, or the last insertion of a list.
    [[nodiscard]] stamped_dot dot_in(byte_view cell) const;
    // The elements in the cell of a list.
    [[nodiscard]] static flat_table elements_in(byte_view list);
    // The object of a list's element; nothing if that is a value, or an object of another type.
    [[nodiscard]] static std::optional<flat_cell> object_in(byte_view element, type_id type);

    // Numbers of shapes.
    using number_list = short_vector<std::uint16_t, 32>;
    // The shapes of this map and of all maps in it, with repetitions.
    [[nodiscard]] number_list shape_numbers() const;
    // Whether all fields of these shapes are of a plain kind.
    [[nodiscard]] bool is_plain() const;

    // What the dots of the record count from.
    [[nodiscard]] stamped_dot base() const;
    // A tree with only that field, and with the objects of a list.
    [[nodiscard]] map_store decode(const flat_field& only) const;

private:
    void add_shapes(number_list& out) const;
    void add_shapes(const flat_cell& of, number_list& out) const;
    [[nodiscard]] std::size_t index_of(const flat_field& one) const {
        return static_cast<std::size_t>(&one - shape_->data());
    }

    const flat_tables* tables_ = nullptr;
    byte_view record_;
    const flat_shape* shape_ = nullptr;
    flat_table cells_;
};

} // namespace weft
