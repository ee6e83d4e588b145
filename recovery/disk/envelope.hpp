#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace weft {

// The envelope that starts every file of a replica's directory, whatever its format: eight bytes
// of magic, u32 version, u32 body length, u32 CRC-32C of version, length and body; little-endian.
// So a reader tells "not ours", "newer than I am" and "damaged" apart before it trusts a field.
struct envelope {
    std::uint32_t version = 0;
    byte_view body;       // borrowed
    std::size_t size = 0; // of the whole envelope; what follows is the file's own business
};

inline constexpr std::size_t envelope_magic_bytes = 8;

// Ends each message about damage that stops a start.
inline constexpr std::string_view damage_remedy =
    ". Nothing was changed. 'weft repair' puts what is damaged aside and keeps what is good; peers "
    "bring "
    "the rest";

// The same for damage that is found later.
inline constexpr std::string_view late_damage_remedy = ". Stop the replica, and run 'weft repair'";

[[nodiscard]] bytes wrap(std::string_view magic, std::uint32_t version, byte_view body);
// The same around a body that lies behind envelope_front_bytes already.
inline constexpr std::size_t envelope_front_bytes = envelope_magic_bytes + 12;
void wrap_in_place(bytes& whole, std::string_view magic, std::uint32_t version);

// What `content` starts with. log_damaged, with what is wrong, if it is not a whole envelope with
// that magic and its checksum.
[[nodiscard]] result<envelope> unwrap(std::string_view magic, byte_view content);

// How long the envelope that begins so claims to be. Nothing is checked.
[[nodiscard]] std::uint64_t claimed_envelope_bytes(byte_view front);

// What the CRC-32C of a record starts from: the number of its file and its offset there. So an intact record
// that stands in another place is not taken for valid.
[[nodiscard]] std::uint32_t crc_of_place(std::uint64_t file_number, std::uint64_t offset);

} // namespace weft
