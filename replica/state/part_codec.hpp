#pragma once
#include "crdt/object.hpp"

// What stands before and behind the path in a part of a state image.
namespace weft {

// In the place of the type: a last-writer-wins register whose part has rows of increments.
inline constexpr std::uint8_t summed_register_byte = 0x0B;
// In the place of the type: an expiry with carried moments. Releases before format level 5 refuse it.
inline constexpr std::uint8_t carried_expiry_byte = 0x7B;

struct part_type {
    type_id of;
    bool is_summed = false;
    bool carries = false;
};

// `in` reads `parts`, and is not at their end.
[[nodiscard, gnu::always_inline]] inline part_type decode_part_type(byte_view parts,
                                                                    byte_reader& in) {
    const auto first = std::to_integer<std::uint8_t>(parts[in.position()]);
    if (first != summed_register_byte && first != carried_expiry_byte) return {decode_type(in)};
    (void)in.u8();
    if (first == carried_expiry_byte) return {.of = {type_kind::expiry}, .carries = true};
    return {.of = {type_kind::lww_register}, .is_summed = true};
}

[[nodiscard, gnu::always_inline]] inline object decode_part_content(byte_reader& in,
                                                                    const part_type& type) {
    if (!type.is_summed) return object::decode_from(in, type.of.kind, 0);
    object out;
    out.change_sums([&](summed_register& sums) { sums = summed_register::decode_from(in); });
    return out;
}

} // namespace weft
