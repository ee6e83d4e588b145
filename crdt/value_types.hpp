#pragma once
#include "crdt/json_array.hpp"

#include <chrono>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

// More types of C++ that become values, for registers, sets and members of structs.
namespace weft {

template <>
struct value_traits<float> {
    static constexpr auto kind = value_kind::real;
    static value wrap(float number) { return double{number}; }
    static std::optional<float> unwrap(const value& v) {
        auto wide = value_traits<double>::unwrap(v);
        return wide ? std::optional(static_cast<float>(*wide)) : std::nullopt;
    }
};

// An enum is the number of its enumerator: give each a number that never changes.
template <class Enum>
    requires std::is_enum_v<Enum>
struct value_traits<Enum> {
    using number = std::underlying_type_t<Enum>;
    static constexpr auto kind = value_kind::integer;
    static value wrap(Enum which) { return value_traits<number>::wrap(static_cast<number>(which)); }
    static std::optional<Enum> unwrap(const value& v) {
        auto found = value_traits<number>::unwrap(v);
        return found ? std::optional(static_cast<Enum>(*found)) : std::nullopt;
    }
};

// A moment, to the millisecond.
template <class Duration>
struct value_traits<std::chrono::time_point<std::chrono::system_clock, Duration>> {
    using moment = std::chrono::time_point<std::chrono::system_clock, Duration>;
    static constexpr auto kind = value_kind::timestamp;
    static value wrap(moment when) {
        return value::of_time_ms(
            std::chrono::floor<std::chrono::milliseconds>(when.time_since_epoch()).count());
    }
    static std::optional<moment> unwrap(const value& v) {
        auto ms = v.as_time_ms();
        if (!ms) return std::nullopt;
        return moment(std::chrono::duration_cast<Duration>(std::chrono::milliseconds(*ms)));
    }
};

// An empty optional is null. If it is a member of a struct, the field is absent.
template <class T>
struct value_traits<std::optional<T>> {
    using wrapped_type = T; // must have value_traits, too
    static value wrap(const std::optional<T>& content) {
        return content ? value_traits<T>::wrap(*content) : value();
    }
    static std::optional<std::optional<T>> unwrap(const value& v) {
        if (v.kind() == value_kind::null) return std::optional<T>();
        auto content = value_traits<T>::unwrap(v);
        if (!content) return std::nullopt;
        return std::optional<std::optional<T>>(std::in_place, std::move(*content));
    }
};

// A vector becomes one value, a JSON array, which is always written whole. A set or a map merges the changes
// of several writers.
template <class T>
    requires(!std::same_as<T, std::byte>)
struct value_traits<std::vector<T>> {
    using wrapped_type = T; // must have value_traits, too
    static value wrap(const std::vector<T>& all) {
        std::vector<value> elements;
        elements.reserve(all.size());
        for (const auto& one : all) elements.push_back(value_traits<T>::wrap(one));
        return json_array_of_vector(elements);
    }
    static std::optional<std::vector<T>> unwrap(const value& v) {
        auto elements = elements_of_json(v);
        if (!elements) return std::nullopt;
        std::vector<T> out;
        for (const value& one : *elements) {
            auto content = value_traits<T>::unwrap(one);
            if (!content) return std::nullopt;
            out.push_back(std::move(*content));
        }
        return out;
    }
};

// What a register or a struct's member can hold.
template <class T>
concept keepable = requires(const T& content, const value& v) {
    { value_traits<T>::wrap(content) } -> std::convertible_to<value>;
    value_traits<T>::unwrap(v);
};

// Makes the compiler explain what is wrong with a type that cannot be kept.
template <class T>
consteval bool check_keepable() {
    static_assert(
        keepable<T>,
        "weft keeps bool, numbers, std::string, weft::bytes, enums, time points of system_clock, "
        "and "
        "std::optional and std::vector of these. In the place of const char* and "
        "std::string_view say std::string. A struct goes into a map: describe its members "
        "with weft::fields, and write map(\"key\").put(it). For another type of your own "
        "specialise weft::value_traits");
    return true;
}

} // namespace weft
