#pragma once
#include "replica/state/flat/flat_tables.hpp"
#include "replica/state/paging/packed_key.hpp"

#include <atomic>
#include <optional>

// A flat record is a key whose only object is a map, as one string of bytes. Its names, types and replica ids
// lie in the flat_tables of its keyspace. It lies only in memory and in `blocks/`, so its form may change in
// any release, together with the layout of the checkpoint.
//
//   record   origin, counter and stamp of its oldest write when it was encoded; 0, or 1 and the dot of the
//            mark "never expires"; then a map
//   map      a table, whose head is the number of a shape. It has one cell for each field of that shape
//   table    u16 head; u16 end of each cell, counted from the first cell; then the cells
//   dot      2 * zigzag(counter less the record's), if origin and stamp are the record's. Else 1, origin,
//            counter, and zigzag(stamp less the record's)
//   cell     by its cell_form
//     write    a dot and a value
//     map      a map
//     list     the dot of its last insertion, then a table whose head is the number of elements. An element
//              is 0 and a value; or the cell_form, the type and the cell of its object
//     others   the object's own encoding
namespace weft {

struct outline_entry;

// The bytes of one flat record. They never change, so copies share them.
class flat_record {
public:
    static constexpr bool trivially_relocatable = true; // see ordered_map

    flat_record(byte_view content, std::uint64_t state_bytes);

    [[nodiscard]] byte_view content() const {
        return {reinterpret_cast<const std::byte*>(head_.get() + 1), head_->size};
    }
    // What its key took as a tree.
    [[nodiscard]] std::uint64_t state_bytes() const { return head_->state_bytes; }
    [[nodiscard]] std::uint64_t memory_bytes() const { return sizeof(head) + head_->size; }

    // A copy in which `fresh` has the place of `cell`. That and its `moving` ends are from flat_map::locate.
    [[nodiscard]] flat_record with_cell(byte_view cell, std::span<const byte_view> moving,
                                        byte_view fresh, std::uint64_t state_bytes) const;

private:
    struct head { // the content follows it
        std::atomic<std::uint32_t> owners;
        std::uint32_t size;
        std::uint32_t state_bytes;
        void destroy() noexcept; // for counted_pointer
    };

    flat_record(std::size_t size, std::uint64_t state_bytes); // the caller fills it
    [[nodiscard]] std::byte* data() { return reinterpret_cast<std::byte*>(head_.get() + 1); }

    counted_pointer<head> head_;
};

// The flat form of a key's map and moments, which is valid once `numbers` are committed. Nothing if they have
// none: docs/internals/decisions/0028-flat-records.md says when. The time is bounded by flat/limits.hpp,
// however large the map is.
[[nodiscard]] std::optional<bytes> encode_flat(const map_store& fields, const expiry_store& moments,
                                               flat_tables::numbering& numbers);
// The same bytes, from the top of a record_outline.
[[nodiscard]] std::optional<bytes>
encode_flat(const outline_entry& map, const expiry_store& moments, flat_tables::numbering& numbers);

// Appends what image_chunks::pack gives for the key as a tree. It trusts the bytes, as flat_map does.
void write_flat_parts(byte_writer& out, std::string_view key, byte_view record,
                      const flat_tables& tables);

// A flat record as a tree.
struct decoded_record {
    object map;
    expiry_store moments;
};
// The reverse of encode_flat. With `wanted`, the map has only those fields. Nothing if the bytes are
// malformed.
[[nodiscard]] std::optional<decoded_record> decode_flat(byte_view record, const flat_tables& tables,
                                                        const field_filter& wanted = {});

} // namespace weft
