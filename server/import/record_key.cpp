#include "server/import/record_key.hpp"

#include "json/extended.hpp"
#include "json/text.hpp"

#include <cmath>
#include <functional>
#include <utility>

namespace weft {
namespace json = boost::json;

std::optional<std::string> key_in(const json::value& name) {
    if (auto text = verbatim_text(name))
        return text->starts_with('[') ? std::nullopt : std::optional<std::string>(*text);
    if (name.is_string()) return std::string(name.get_string());
    if (name.is_int64() || name.is_uint64()) return to_text(name);
    if (const json::object* object = name.if_object()) {
        auto extended = extended_value(*object);
        if (!extended) return std::nullopt;
        if (auto text = extended->as_text()) return std::string(*text);
        auto number = extended->as_int();
        return number ? std::optional(std::to_string(*number)) : std::nullopt;
    }
    // 3.0 is 3: some programs write every number so.
    constexpr double exact_max = 9'007'199'254'740'992;
    if (name.is_double() && std::abs(name.get_double()) <= exact_max &&
        std::trunc(name.get_double()) == name.get_double())
        return std::to_string(static_cast<std::int64_t>(name.get_double()));
    return std::nullopt;
}

bool key_counter::add(std::string_view key) {
    constexpr std::size_t places_max = 1U << 24U;
    if (taken_ >= places_.size() / 4 * 3 && places_.size() < places_max) grow();
    std::uint64_t hash = (std::hash<std::string_view>()(key) | 2U) & ~std::uint64_t(1);
    std::uint64_t& place = place_of(hash);
    if (place == 0) {
        // Some places stay free, so that a search ends.
        if (taken_ < places_.size() / 8 * 7) {
            place = hash;
            ++taken_;
        }
        return false;
    }
    ++times_repeated_;
    if ((place & 1U) == 0) ++keys_repeated_;
    place |= 1U;
    return true;
}

std::uint64_t& key_counter::place_of(std::uint64_t hash) {
    std::size_t at = (hash >> 8U) & (places_.size() - 1);
    while (places_[at] != 0 && (places_[at] | 1U) != (hash | 1U))
        at = (at + 1) & (places_.size() - 1);
    return places_[at];
}

void key_counter::grow() {
    constexpr std::size_t places_min = 1024;
    auto old = std::exchange(
        places_, std::vector<std::uint64_t>(places_.empty() ? places_min : places_.size() * 2));
    for (std::uint64_t one : old) {
        if (one != 0) place_of(one) = one;
    }
}

} // namespace weft
