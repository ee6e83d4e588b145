#include "base/bytes.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace weft {

std::string to_hex(byte_view data) {
    static constexpr char digits[] = "0123456789abcdef";
    std::string out;
    out.reserve(data.size() * 2);
    for (std::byte b : data) {
        auto value = std::to_integer<unsigned>(b);
        out += digits[value >> 4U];
        out += digits[value & 15U];
    }
    return out;
}

std::string to_hex(std::uint64_t number) {
    std::array<std::byte, 8> big_endian{};
    for (std::size_t i = 0; i < 8; ++i) {
        big_endian[7 - i] = static_cast<std::byte>(number >> (8 * i));
    }
    return to_hex(byte_view(big_endian));
}

std::optional<bytes> parse_hex_bytes(std::string_view digits) {
    if (digits.size() % 2 != 0) return std::nullopt;
    bytes out;
    for (std::size_t at = 0; at < digits.size(); at += 2) {
        const char* pair = digits.data() + at;
        std::uint8_t number = 0;
        if (std::from_chars(pair, pair + 2, number, 16).ptr != pair + 2) return std::nullopt;
        out.push_back(std::byte{number});
    }
    return out;
}

[[gnu::flatten]] bool is_utf8(std::string_view text) {
    constexpr std::size_t word = sizeof(std::uint64_t);
    constexpr std::uint64_t high_bits = 0x8080808080808080;
    // Most text is ASCII. Its last word may overlap the one before.
    std::uint64_t bits = first_bytes(text.substr(text.size() - std::min(text.size(), word)));
    for (std::size_t end = word; end < text.size(); end += word) {
        std::uint64_t eight = 0;
        std::memcpy(&eight, text.data() + end - word, word);
        bits |= eight;
    }
    if ((bits & high_bits) == 0) return true;

    auto at = [&](std::size_t i) -> unsigned { return static_cast<unsigned char>(text[i]); };
    std::size_t i = 0;
    while (i < text.size()) {
        if (text.size() - i >= word) {
            std::uint64_t eight = 0;
            std::memcpy(&eight, text.data() + i, sizeof eight);
            if ((eight & high_bits) == 0) {
                i += sizeof eight;
                continue;
            }
        }
        unsigned lead = at(i++);
        if (lead < 0x80) continue;
        std::size_t more = 0;
        unsigned low = 0x80; // bounds of the first continuation byte
        unsigned high = 0xBF;
        if (lead >= 0xC2 && lead <= 0xDF) {
            more = 1;
        } else if (lead >= 0xE0 && lead <= 0xEF) {
            more = 2;
            if (lead == 0xE0) low = 0xA0;
            if (lead == 0xED) high = 0x9F;
        } else if (lead >= 0xF0 && lead <= 0xF4) {
            more = 3;
            if (lead == 0xF0) low = 0x90;
            if (lead == 0xF4) high = 0x8F;
        } else {
            return false;
        }
        if (text.size() - i < more) return false;
        for (; more > 0; --more, ++i) {
            if (at(i) < low || at(i) > high) return false;
            low = 0x80;
            high = 0xBF;
        }
    }
    return true;
}

std::string presentable(std::string text, std::size_t bytes_max) {
    if (text.size() > bytes_max) {
        text.resize(bytes_max);
        for (int cut = 0; cut < 3 && !text.empty() && !is_utf8(text); ++cut) text.pop_back();
    }
    if (!is_utf8(text)) {
        auto beyond_ascii = [](char c) { return static_cast<unsigned char>(c) >= 0x80; };
        std::replace_if(text.begin(), text.end(), beyond_ascii, '?');
    }
    return text;
}

shared_bytes::shared_bytes(bytes whole)
    : owner(std::make_shared<const bytes>(std::move(whole))), view(*owner) {}

shared_bytes shared_bytes::part(std::size_t first, std::size_t size) const {
    shared_bytes out;
    out.owner = owner;
    out.view = view.subspan(first, size);
    return out;
}

shared_bytes shared_bytes::compact() const {
    if (!owner || owner->size() <= 2 * view.size()) return *this;
    return shared_bytes(bytes(view.begin(), view.end()));
}

} // namespace weft
