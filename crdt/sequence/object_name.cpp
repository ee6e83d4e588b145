#include "crdt/sequence/object_name.hpp"

#include "base/check.hpp"

#include <array>

namespace weft {
namespace {

constexpr char type_base = 'a';
constexpr std::string_view name_digits =
    "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";
constexpr std::size_t name_author_digits = 9; // of 6 bits each
constexpr std::size_t name_clock_at = 2 + name_author_digits;
constexpr std::size_t name_clock_digits_max = 6; // of 32 bits

char* add_digits(char* out, std::uint64_t number, std::size_t digits_min) {
    for (const char* end = out + digits_min; number > 0 || out < end; number /= name_digits.size())
        *out++ = name_digits[number % name_digits.size()];
    return out;
}

// The value of each character as a digit; name_digits.size() for other characters.
constexpr auto digit_values = [] {
    std::array<std::uint8_t, 256> out{};
    out.fill(name_digits.size());
    for (std::size_t at = 0; at < name_digits.size(); ++at)
        out.at(static_cast<unsigned char>(name_digits[at])) = static_cast<std::uint8_t>(at);
    return out;
}();

[[gnu::always_inline]] inline std::size_t digit_value(char digit) {
    return digit_values[static_cast<unsigned char>(digit)];
}

std::uint64_t number_of_digits(std::string_view digits) {
    std::uint64_t out = 0;
    for (auto one = digits.rbegin(); one != digits.rend(); ++one)
        out = out * name_digits.size() + digit_value(*one);
    return out;
}

} // namespace

std::string object_name(std::uint8_t type, item_id first) {
    WEFT_CHECK(type <= 'z' - type_base);
    constexpr std::size_t digits_max = 11; // of 64 bits
    std::array<char, 2 + (2 * digits_max)> out{detail::object_name_lead,
                                               static_cast<char>(type_base + type)};
    char* end = add_digits(&out[2], static_cast<std::uint64_t>(first.author), name_author_digits);
    return {out.data(), add_digits(end, first.clock, 1)};
}

bool detail::has_object_name_digits(std::string_view name) {
    if (name.size() <= name_clock_at || name.size() > name_clock_at + name_clock_digits_max ||
        name[1] < type_base || name[1] > 'z')
        return false;
    // The number of digits is a power of two, so only a character that is no digit sets that bit.
    std::size_t all = digit_value(name[name_clock_at]);
    for (std::size_t at = 2; at < name_clock_at; ++at) all |= digit_value(name[at]);
    for (char one : name.substr(name_clock_at + 1)) all |= digit_value(one);
    return all < name_digits.size();
}

std::uint8_t type_in_object_name(std::string_view name) {
    WEFT_CHECK(is_object_name(name));
    return static_cast<std::uint8_t>(name[1] - type_base);
}

[[gnu::flatten]] item_id item_in_object_name(std::string_view name) {
    WEFT_CHECK(is_object_name(name));
    return {author_id{number_of_digits(name.substr(2, name_author_digits))},
            number_of_digits(name.substr(name_clock_at))};
}

} // namespace weft
