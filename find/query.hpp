#pragma once
#include "replica/api/frozen_state.hpp"
#include "replica/state/field_value.hpp"

#include <compare>
#include <cstddef>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

// What is asked of a collection: which objects, in which order, and how many. docs/finding.md explains it.
//
//   tasks.find(weft::where(&task::owner) == "ada" && weft::where(&task::done) == false,
//              weft::order_by(&task::due), weft::first(10));
//
// Members are compared as the struct has them: one without a field has its default. Numbers are ordered by
// size, and texts by their bytes. An empty optional equals only std::nullopt, is neither less nor greater
// than a value, and comes first in an order.
namespace weft {

// One member of a struct with weft::fields.
struct struct_member {
    std::string field;
    value absent;          // what `read` gives of a map without the field
    bool is_exact = false; // `read` gives the field's own value, or `absent`
    std::function<value(const frozen_object&)> read; // value::absent() if the field is unreadable
    std::vector<std::string> former = {};            // the other fields that `read` reads
    // Some value of the member, if `read` keeps the order of the field's values of that kind: numbers, texts
    // or binaries. An index can then give the member's order. Else it is null.
    value ordered_like = {};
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
    former_fields former;
    Struct defaults{};
    struct_codec::each_field<Struct>([&](const auto& line, former_fields its) {
        if constexpr (std::same_as<decltype(line.member), T Struct::*>) {
            if (line.member != member) return;
            out.field = line.name;
            former = its;
            struct_codec::clear_if_merged(line.kind, defaults.*member);
        }
    });
    for (const former_field* one : former) out.former.emplace_back(one->name);
    if (out.field.empty())
        throw std::invalid_argument(
            "where and order_by need a struct member that weft::fields lists");
    out.absent = is_optional<T> ? value() : comparable(value_traits<T>::wrap(defaults.*member));
    out.is_exact = is_exact_member<T> && former.empty();
    if (former.empty()) out.ordered_like = ordered_like<T>();
    out.read = [name = out.field, absent = out.absent, former](const frozen_object& of) {
        value found = absent;
        auto failure = of.with_field(name, former, [&](const stored_fields& all) {
            value made;
            const value* there = all.value_of(name, former, made);
            if (there == nullptr) return;
            auto content = value_traits<T>::unwrap(*there);
            found = content ? comparable(value_traits<T>::wrap(*content)) : value::absent();
        });
        return failure ? value::absent() : found;
    };
    return out;
}

// The part of a condition that does not depend on the struct.
struct object_test {
    std::function<bool(const frozen_object&)> holds; // empty: all objects pass
    std::vector<std::string> fields = {};            // the fields that `holds` reads
    // Every object that passes has these values in these fields, so an index can find the objects.
    std::vector<std::pair<std::string, value>> equal = {};
    // The opposite of `holds`, except that both are true where an unreadable field decides.
    std::function<bool(const frozen_object&)> fails = {};

    // How a member is compared with a value.
    enum class relation : std::uint8_t { equal, unequal, less, at_most, greater, at_least };
    // The test that `member` stands in that relation to `wanted`.
    [[nodiscard]] static object_test of(struct_member member, relation how, const value& wanted);
    // `both`, `either` and `opposite` are AND, OR and NOT.
    [[nodiscard]] static object_test both(object_test a, object_test b);
    [[nodiscard]] static object_test either(object_test a, object_test b);
    [[nodiscard]] static object_test opposite(object_test a);
};

// Which objects a query selects. `where` makes one; `&&`, `||` and `!` combine them.
template <class Struct>
struct condition {
    object_test test;

    friend condition operator&&(condition a, condition b) {
        return {object_test::both(std::move(a.test), std::move(b.test))};
    }
    friend condition operator||(condition a, condition b) {
        return {object_test::either(std::move(a.test), std::move(b.test))};
    }
    friend condition operator!(condition a) { return {object_test::opposite(std::move(a.test))}; }
};

// What `where` gives. A comparison makes a condition of it.
template <class Struct, class T>
class compared_member {
    using relation = object_test::relation;

public:
    // Throws as member_of does.
    explicit compared_member(T Struct::* member) : member_(member_of(member)) {}

    condition<Struct> operator==(const T& to) const { return is(relation::equal, to); }
    condition<Struct> operator!=(const T& to) const { return is(relation::unequal, to); }
    condition<Struct> operator<(const T& to) const { return is(relation::less, to); }
    condition<Struct> operator<=(const T& to) const { return is(relation::at_most, to); }
    condition<Struct> operator>(const T& to) const { return is(relation::greater, to); }
    condition<Struct> operator>=(const T& to) const { return is(relation::at_least, to); }

private:
    [[nodiscard]] condition<Struct> is(relation how, const T& to) const {
        return {object_test::of(member_, how, comparable(value_traits<T>::wrap(to)))};
    }

    struct_member member_;
};

// Begins a condition on a member: `where(&task::owner) == "ada"`. Throws std::invalid_argument if
// weft::fields does not list the member.
template <class Struct, class T>
[[nodiscard]] compared_member<Struct, T> where(T Struct::* member) {
    return compared_member<Struct, T>(member);
}

// The part of an ordering that does not depend on the struct.
struct member_order {
    struct_member member;
    bool descends = false;
};
// What order_by gives: an ascending order by one member.
template <class Struct>
struct ordering {
    member_order by;
    // The same order, with the greatest first.
    [[nodiscard]] ordering descending() const { return {{by.member, true}}; }
};

// With several orders, a later one breaks the ties of the earlier ones. The keys break the last ties.
template <class Struct, class T>
[[nodiscard]] ordering<Struct> order_by(T Struct::* member) {
    return {{member_of(member)}};
}

// What `first` gives.
struct first_objects {
    std::size_t count;
};
// Limits a query to its first `count` objects.
[[nodiscard]] constexpr first_objects first(std::size_t count) { return {count}; }

// What the result of a query lacks.
struct result_gaps {
    std::vector<unreadable_object> unreadable; // these might belong to it, and are left out
    bool is_complete = true; // false until the area's state has come; own writes show before

    bool operator==(const result_gaps&) const = default;
};

// A whole query, in a form that does not depend on the struct.
struct object_query {
    std::string prefix;
    object_test test = {};
    std::vector<member_order> order = {};
    std::size_t count = SIZE_MAX;
    // Is asked about each object before it enters the result, in order.
    std::function<std::optional<unreadable_object>(const frozen_object&)> check = {};
    // Where `check` notes an element that a vector leaves out. The query reports it.
    std::shared_ptr<std::optional<element_fragment>> left_out =
        std::make_shared<std::optional<element_fragment>>();
};

} // namespace weft
