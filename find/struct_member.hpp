#pragma once
#include "replica/api/frozen_state.hpp"
#include "replica/state/field_value.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <optional>
#include <ratio>
#include <string>
#include <vector>

// How a query reads one member of a struct, or of a struct inside it, without building the others.
namespace weft {

// How a member is stored in its map.
struct stored_member {
    std::string name;
    former_fields former = {};
    bool is_value = true;  // and no struct or container
    bool is_whole = false; // as in field_of
    type_kind kind = type_kind::lww_register;
};

// Throws std::invalid_argument if weft::fields does not list the member.
template <has_fields Struct, class T>
[[nodiscard]] stored_member stored_member_of(T Struct::* member) {
    stored_member out;
    struct_codec::each_field<Struct>([&](const auto& line, former_fields former) {
        if constexpr (std::same_as<decltype(line.member), T Struct::*>) {
            if (line.member == member)
                out = {std::string(line.name), former, value_member<T>, line.is_whole, line.kind};
        }
    });
    if (out.name.empty())
        throw_invalid_argument("where and order_by need a struct member that weft::fields lists");
    return out;
}

// How a member reads the values of its field. With that, an index can find or count a range of them.
struct member_reading {
    // Values of these kinds read as their ranks within `readable`, unless they are rounded. Outside of that
    // range they are unreadable.
    kind_bits exact_kinds = 0;
    rank_range readable = {};
    // How far a member that reads as this number can be from its field at most. Null if it never rounds.
    double (*error_at)(double number) = nullptr;
};

// Of a member that may read any number as any other.
[[nodiscard]] inline member_reading unknown_reading() {
    return {0, {}, [](double) { return HUGE_VAL; }};
}

// For a type that has an ordered_like.
template <class T>
[[nodiscard]] member_reading reading_of() {
    if constexpr (is_optional<T>) {
        return reading_of<typename T::value_type>();
    } else if constexpr (std::is_enum_v<T>) {
        return reading_of<std::underlying_type_t<T>>();
    } else if constexpr (std::same_as<T, bool>) {
        return {bit_of(value_kind::boolean)};
    } else if constexpr (std::is_integral_v<T> && sizeof(T) <= sizeof(std::int64_t)) {
        constexpr auto greatest = std::min<std::uint64_t>(std::numeric_limits<T>::max(), INT64_MAX);
        return {bit_of(value_kind::integer),
                {{std::int64_t{std::numeric_limits<T>::min()}},
                 rank_range::end{static_cast<std::int64_t>(greatest)}}};
    } else if constexpr (std::same_as<T, double>) { // it rounds large integers
        return {bit_of(value_kind::real) | bit_of(value_kind::integer), {}, [](double number) {
                    return std::abs(number) < 0x1p53 ? 0 : std::abs(number) * 0x1p-51;
                }};
    } else if constexpr (std::same_as<T, float>) {
        return {0, {}, [](double number) { return (std::abs(number) * 0x1p-22) + 0x1p-148; }};
    } else if constexpr (std::same_as<T, std::string> || std::same_as<T, bytes>) {
        return {bit_of(value_traits<T>::kind)};
    } else if constexpr (requires { requires std::integral<typename T::duration::rep>; }) {
        using step_ms = std::ratio_divide<typename T::period, std::milli>;
        if constexpr (step_ms::num == 1) return {bit_of(value_kind::timestamp)};
        return {
            0, {}, [](double) { return 1 + (static_cast<double>(step_ms::num) / step_ms::den); }};
    } else {
        return unknown_reading();
    }
}

// One member of a struct with weft::fields.
struct struct_member {
    std::string field;
    value absent;          // what `read` gives of a map without the field
    bool is_exact = false; // `read` gives the field's own value, or `absent`
    std::function<value(const frozen_object&)> read; // value::absent() if the field is unreadable
    std::vector<std::string> former = {};            // the other fields that `read` reads
    // Some value of the member, if `read` keeps the order of the field's values of that kind: numbers, texts
    // or binaries. An index can then give the member's order. Else it is null. It is absent if `read`
    // keeps the order of all kinds.
    value ordered_like = {};
    std::string inner = {}; // of a nested member: its path below `field`, such as ".city"
    // Of a set or list of values. It gives nothing if the field is unreadable.
    std::function<std::optional<std::vector<value>>(const frozen_object&)> read_elements = {};
    // Of a member with an `ordered_like`.
    member_reading reading = unknown_reading();
};

// Whether a member of that type reads exactly as its field is stored, so that an index can find it.
template <class T>
inline constexpr bool is_exact_member =
    std::same_as<T, std::string> || std::is_integral_v<T> || std::is_enum_v<T>;
template <class T>
inline constexpr bool is_exact_member<std::optional<T>> = is_exact_member<T>;

// As struct_member::ordered_like. It is null for the types whose value_traits are the application's.
template <class T>
[[nodiscard]] value ordered_like() {
    constexpr bool is_time = requires { typename value_traits<T>::moment; };
    constexpr bool is_enum = requires { typename value_traits<T>::number; };
    if constexpr (is_optional<T>) {
        return ordered_like<typename T::value_type>();
    } else if constexpr (std::is_arithmetic_v<T> || std::same_as<T, std::string> ||
                         std::same_as<T, bytes> || (std::is_enum_v<T> && is_enum) ||
                         (is_time && requires { typename T::clock; })) {
        return comparable(value_traits<T>::wrap(T{}));
    } else {
        return {};
    }
}

// Throws std::invalid_argument if weft::fields does not list the member.
template <has_fields Struct, keepable T>
[[nodiscard]] struct_member member_of(T Struct::* member) {
    struct_member out;
    static_assert(is_one_value<T>(), "where and order_by need a member that is one value");
    const stored_member stored = stored_member_of(member);
    const former_fields former = stored.former;
    Struct defaults{};
    struct_codec::clear_if_merged(stored.kind, defaults.*member);
    out.field = stored.name;
    for (const former_field* one : former) out.former.emplace_back(one->name);
    out.absent = is_optional<T> ? value() : comparable(value_traits<T>::wrap(defaults.*member));
    out.is_exact = is_exact_member<T> && former.empty();
    if (former.empty()) out.ordered_like = ordered_like<T>();
    out.reading = reading_of<T>();
    out.read = [name = out.field, absent = out.absent, former](const frozen_object& of) {
        value found = absent;
        auto failure = of.with_field(name, former, [&](const stored_fields& all) {
            value made;
            const value* there = all.value_of(name, former, made);
            if (there == nullptr) return;
            if (std::same_as<T, std::string> &&
                there->kind() == value_kind::text) { // saves two copies
                found = there == &made ? std::move(made) : value(*there);
                return;
            }
            auto content = value_traits<T>::unwrap(*there);
            found = content ? comparable(value_traits<T>::wrap(*content)) : value::absent();
        });
        return failure ? value::absent() : found;
    };
    return out;
}

// The member that these pointers lead to, one inside the other. Null below an empty optional.
template <class T>
[[nodiscard]] const T* inner_member(const T& of) {
    return &of;
}
template <class T, class Next, class... Rest>
[[nodiscard]] const auto* inner_member(const T& of, Next next, Rest... rest) {
    if constexpr (is_optional<T>) {
        return of ? weft::inner_member(*of, next, rest...) : nullptr;
    } else {
        return weft::inner_member(of.*next, rest...);
    }
}
// The type of that member.
template <class T, class... Inner>
using inner_member_type =
    std::remove_cvref_t<decltype(*weft::inner_member(std::declval<const T&>(), Inner()...))>;

// T, or what an optional T holds.
template <class T>
using without_optional =
    typename std::conditional_t<is_optional<T>, T, std::optional<T>>::value_type;
// A set or vector of values, which may be optional.
template <class T>
concept has_elements = set_member<without_optional<T>> || array_member<without_optional<T>>;

// The elements of a member as they are compared. Null has none.
template <has_elements T>
[[nodiscard]] std::vector<value> comparable_elements(const T* of) {
    std::vector<value> out;
    if constexpr (is_optional<T>) {
        if (of != nullptr && *of) out = weft::comparable_elements(&**of);
    } else if (of != nullptr) {
        for (const auto& one : *of)
            out.push_back(comparable(value_traits<typename T::value_type>::wrap(one)));
    }
    return out;
}

// As member_of, but also for a set, and for a member of a nested struct. Those are read as the struct reads
// its top-level member, so they have the same defaults and former names.
template <has_fields Struct, class T, class... Inner>
[[nodiscard]] struct_member member_at(T Struct::* member, Inner... inner) {
    using leaf = inner_member_type<T, Inner...>;
    static_assert(
        is_one_value<leaf>() || has_elements<leaf>,
        "where and order_by need a member that is one value, or a set or vector of values. "
        "For a nested struct, name its member, too: where(&order::address, &address::city)");
    const stored_member top = stored_member_of(member);
    T missing = Struct{}.*member;
    struct_codec::clear_if_merged(top.kind, missing);
    [[maybe_unused]] auto read_top = [top, missing](const frozen_object& of) {
        std::optional<T> content(std::in_place, missing);
        auto failure = of.with_field(top.name, top.former, [&](const stored_fields& all) {
            struct_codec::read_field(all, top.name, top.former, *content, top.is_whole);
        });
        if (failure) content.reset();
        return content;
    };
    struct_member out;
    if constexpr (sizeof...(Inner) == 0 && is_one_value<T>()) {
        out = member_of(member);
    } else {
        out.field = top.name;
        for (const former_field* one : top.former) out.former.emplace_back(one->name);
        ((out.inner += '.' + stored_member_of(inner).name), ...);
    }
    if constexpr (sizeof...(Inner) > 0 && is_one_value<leaf>()) {
        out.read = [=](const frozen_object& of) {
            const auto content = read_top(of);
            if (!content) return value::absent();
            const leaf* found = weft::inner_member(*content, inner...);
            return found != nullptr ? comparable(value_traits<leaf>::wrap(*found)) : value();
        };
    }
    if constexpr (has_elements<leaf>) {
        out.read_elements = [=](const frozen_object& of) -> std::optional<std::vector<value>> {
            const auto content = read_top(of);
            if (!content) return std::nullopt;
            return weft::comparable_elements(weft::inner_member(*content, inner...));
        };
    }
    return out;
}

} // namespace weft
