#pragma once
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

using byte_view = std::span<const std::byte>; // borrowed
using bytes = std::vector<std::byte>;         // owned

// A part of a buffer that several holders keep alive: the log, the sessions, the frame it came in.
struct shared_bytes {
    std::shared_ptr<const bytes> owner;
    byte_view view; // into *owner

    shared_bytes() = default;
    explicit shared_bytes(bytes whole); // takes over a whole buffer

    // The part [first, first + size) of the same buffer.
    [[nodiscard]] shared_bytes part(std::size_t first, std::size_t size) const;
    // The same bytes, for a holder that keeps them long. They are copied if the buffer is more than twice as
    // large as this part.
    [[nodiscard]] shared_bytes compact() const;
};

// A view of the same memory. Nothing is copied.
[[nodiscard]] inline byte_view as_bytes(std::string_view text) {
    return {reinterpret_cast<const std::byte*>(text.data()), text.size()};
}

// A view of the same memory. It does not check that the bytes are UTF-8.
[[nodiscard]] inline std::string_view as_text(byte_view data) {
    return {reinterpret_cast<const char*>(data.data()), data.size()};
}

// The first eight bytes as a big-endian number; missing bytes count as zeros. The numbers keep the order of
// the texts: if a < b, then first_bytes(a) <= first_bytes(b).
[[nodiscard, gnu::flatten]] inline std::uint64_t first_bytes(std::string_view text) {
    std::uint64_t out = 0;
    if (std::size_t size = text.size();
        size < sizeof out) { // in parts that may overlap, without a loop
        const auto* all = reinterpret_cast<const unsigned char*>(text.data());
        auto one = [all](std::size_t at) { return std::uint64_t{all[at]} << (56 - 8 * at); };
        auto four = [all](std::size_t at) {
            std::uint32_t part = 0;
            std::memcpy(&part, all + at, sizeof part);
            if (std::endian::native == std::endian::little) part = __builtin_bswap32(part);
            return std::uint64_t{part} << (32 - 8 * at);
        };
        if (size >= 4) return four(0) | four(size - 4);
        return size == 0 ? 0 : one(0) | one(size / 2) | one(size - 1);
    }
    std::memcpy(&out, text.data(), sizeof out);
    return std::endian::native == std::endian::little ? __builtin_bswap64(out) : out;
}

// A hash of `text`, for tables in memory; its highest bits are the best. No format holds it.
[[nodiscard, gnu::always_inline]] inline std::uint64_t hash_of(std::string_view text) {
    constexpr std::uint64_t odd =
        0x9E3779B97F4A7C15; // 2^64 by the golden ratio: Knuth's multiplicative hash
    std::uint64_t hash = text.size();
    auto mix = [&hash](std::uint64_t part) {
        hash = (hash ^ part) * odd;
        hash ^= hash >> 32U;
    };
    while (text.size() > 8) {
        mix(first_bytes(text));
        text.remove_prefix(8);
    }
    mix(first_bytes(text));
    return hash * odd;
}
// The best eight bits of hash_of: the tag by which an ordered_map searches a leaf.
[[nodiscard]] inline std::uint8_t tag_of(std::string_view text) {
    return static_cast<std::uint8_t>(hash_of(text) >> 56U);
}

// The same as a == b, for names. Most are a word or two long, and comparing these costs less than a call of
// memcmp.
[[nodiscard]] inline bool same_name(std::string_view a, std::string_view b) {
    std::uint64_t one = 0;
    std::uint64_t other = 0;
    if (a.size() != b.size()) return false;
    if (a.size() < sizeof one) return first_bytes(a) == first_bytes(b);
    auto differ = [&](std::size_t at) {
        std::memcpy(&one, a.data() + at, sizeof one);
        std::memcpy(&other, b.data() + at, sizeof other);
        return one != other;
    };
    std::size_t last = a.size() - sizeof one;
    for (std::size_t at = 0; at < last; at += sizeof one) {
        if (differ(at)) return false;
    }
    return !differ(last);
}

// Has the sign of a.compare(b). For names, like same_name.
[[nodiscard]] inline int compare_names(std::string_view a, std::string_view b) {
    constexpr std::size_t word = sizeof(std::uint64_t);
    for (;; a.remove_prefix(word), b.remove_prefix(word)) {
        std::uint64_t one = first_bytes(a);
        std::uint64_t other = first_bytes(b);
        if (one != other) return one < other ? -1 : 1;
        if (a.size() <= word || b.size() <= word)
            return a.size() < b.size() ? -1 : a.size() > b.size() ? 1 : 0;
    }
}

// Compares the contents, not the addresses.
[[nodiscard]] inline bool equal(byte_view a, byte_view b) { return as_text(a) == as_text(b); }

// Lower-case hexadecimal, two digits a byte.
[[nodiscard]] std::string to_hex(byte_view data);
[[nodiscard]] std::string to_hex(std::uint64_t number); // 16 digits
// Reads pairs of hexadecimal digits, in either case; nothing for any other text.
[[nodiscard]] std::optional<bytes> parse_hex_bytes(std::string_view digits);

// True if `text` is well-formed UTF-8 (Unicode 15, table 3-7: no surrogates, no overlong forms).
[[nodiscard]] bool is_utf8(std::string_view text);

// Makes a text that may quote anything fit to be shown. It is cut to `bytes_max` between two characters. If
// it is no UTF-8, each byte beyond ASCII becomes '?'.
[[nodiscard]] std::string presentable(std::string text, std::size_t bytes_max);

} // namespace weft
