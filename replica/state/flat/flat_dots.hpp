#pragma once
#include "replica/state/flat/flat_map.hpp"

#include <algorithm>

// The dots of a flat record, which count from its *base*: flat_record.hpp has the bytes. Malformed bytes are
// an error of the reader.
namespace weft {

[[nodiscard]] inline replica_id read_flat_origin(byte_reader& in, const flat_tables& tables) {
    const std::optional<replica_id> out = tables.origin(in.varint());
    if (!out) in.reject("an unknown origin");
    return out.value_or(replica_id{});
}

[[nodiscard]] inline stamped_dot read_flat_base(byte_reader& in, const flat_tables& tables) {
    return {{read_flat_origin(in, tables), in.varint()}, {in.u64()}};
}

inline void write_flat_base(byte_writer& out, const stamped_dot& base,
                            flat_tables::numbering& numbers) {
    out.varint(numbers.number_of(base.at.replica));
    out.varint(base.at.counter);
    out.u64(base.stamp.raw);
}

// Stores take the dot also after an error.
[[nodiscard]] inline stamped_dot read_flat_dot(byte_reader& in, const stamped_dot& base,
                                               const flat_tables& tables) {
    stamped_dot out = base;
    if (const std::uint64_t lead = in.varint(); lead % 2 == 0) {
        const std::uint64_t distance = (lead + 2) / 4;
        out.at.counter = lead % 4 == 0 ? base.at.counter + distance : base.at.counter - distance;
    } else {
        out.at = {read_flat_origin(in, tables), in.varint()};
        out.stamp.raw += static_cast<std::uint64_t>(in.zigzag());
    }
    if (out.at.counter == 0) in.reject("a dot with counter 0");
    out.at.counter = std::max<std::uint64_t>(out.at.counter, 1);
    return out;
}

inline void write_flat_dot(byte_writer& out, const stamped_dot& one, const stamped_dot& base,
                           flat_tables::numbering& numbers) {
    constexpr std::uint64_t near_max = 1U << 20U;
    const bool is_before = one.at.counter < base.at.counter;
    const std::uint64_t distance =
        is_before ? base.at.counter - one.at.counter : one.at.counter - base.at.counter;
    if (one.at.replica == base.at.replica && one.stamp == base.stamp && distance < near_max)
        return out.varint(2 * ((2 * distance) - (is_before ? 1 : 0)));
    out.u8(1);
    out.varint(numbers.number_of(one.at.replica));
    out.varint(one.at.counter);
    out.zigzag(static_cast<std::int64_t>(one.stamp.raw - base.stamp.raw));
}

} // namespace weft
