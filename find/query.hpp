#pragma once
#include "find/folding.hpp"       // IWYU pragma: export
#include "find/sort_key.hpp"      // IWYU pragma: export
#include "find/struct_member.hpp" // IWYU pragma: export
#include "replica/api/frozen_state.hpp"
#include "replica/state/field_value.hpp"

#include <compare>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <tuple>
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

// Says that a member lies in one of some ranges, which are in order and do not overlap.
struct member_ranges {
    struct_member member;
    std::vector<rank_range> ranges;
};

// The part of a condition that does not depend on the struct.
struct object_test {
    std::function<bool(const frozen_object&)> holds; // empty: all objects pass
    std::vector<std::string> fields = {};            // the fields that `holds` reads
    // Every object that passes has these values in these fields, so an index can find the objects.
    std::vector<std::pair<std::string, value>> equal = {};
    // The opposite of `holds`, except that both are true where an unreadable field decides.
    std::function<bool(const frozen_object&)> fails = {};
    // As `equal`, for fields that have one of several values.
    std::vector<std::pair<std::string, std::vector<value>>> among = {};
    // Every object that passes has its members in these ranges.
    std::vector<member_ranges> ranges = {};
    // The test asks for nothing but `ranges`, so an index can count the objects.
    bool is_only_ranges = false;

    // How a member is compared with a value.
    enum class relation : std::uint8_t { equal, unequal, less, at_most, greater, at_least };
    // The test that `member` stands in that relation to `wanted`.
    [[nodiscard]] static object_test of(struct_member member, relation how, const value& wanted);
    // The test that `member` equals one of these values.
    [[nodiscard]] static object_test one_of(const struct_member& member, std::vector<value> wanted);
    // The test that a member with `read_elements` has that element.
    [[nodiscard]] static object_test containing(const struct_member& member, value wanted);
    // The test that the texts of these members have all words of `typed`, as in search_words.
    [[nodiscard]] static object_test searching(std::vector<struct_member> members,
                                               std::string_view typed);
    // Any test of these fields. `decide` gives nothing if an unreadable field would decide.
    [[nodiscard]] static object_test
    by_function(std::vector<std::string> read,
                const std::function<std::optional<bool>(const frozen_object&)>& decide);
    // Whether the object is a map that passes, and no unreadable field leaves that open.
    [[nodiscard]] bool surely_holds(const frozen_object& one) const;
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
    explicit compared_member(T Struct::* member) : member_(member_at(member)) {}
    // `member` reads a T.
    explicit compared_member(struct_member member) : member_(std::move(member)) {}

    condition<Struct> operator==(const T& to) const { return is(relation::equal, to); }
    condition<Struct> operator!=(const T& to) const { return is(relation::unequal, to); }
    condition<Struct> operator<(const T& to) const { return is(relation::less, to); }
    condition<Struct> operator<=(const T& to) const { return is(relation::at_most, to); }
    condition<Struct> operator>(const T& to) const { return is(relation::greater, to); }
    condition<Struct> operator>=(const T& to) const { return is(relation::at_least, to); }
    // For a member inside an optional struct, which is null while that struct is empty.
    condition<Struct> operator==(std::nullopt_t /*empty*/) const {
        return {object_test::of(member_, relation::equal, {})};
    }
    condition<Struct> operator!=(std::nullopt_t empty) const { return !(*this == empty); }

    // The member equals one of these values: is_one_of({"ada", "bob"}). It takes any container.
    template <class Values = std::initializer_list<T>>
    [[nodiscard]] condition<Struct> is_one_of(const Values& all) const {
        std::vector<value> wanted;
        for (const auto& one : all) {
            if constexpr (std::convertible_to<decltype(one), T>) {
                wanted.push_back(comparable(value_traits<T>::wrap(one)));
            } else { // such as a string_view
                wanted.push_back(comparable(value_traits<T>::wrap(T{one})));
            }
        }
        return {object_test::one_of(member_, std::move(wanted))};
    }
    // The member is a set or vector with that element. To look into a string, use `search`.
    template <has_elements Container = T>
    [[nodiscard]] condition<Struct>
    contains(const typename without_optional<Container>::value_type& element) const {
        using traits = value_traits<std::remove_cvref_t<decltype(element)>>;
        return {object_test::containing(member_, comparable(traits::wrap(element)))};
    }

private:
    [[nodiscard]] condition<Struct> is(relation how, const T& to) const {
        static_assert(is_one_value<T>(), "a set cannot be compared: use contains");
        return {object_test::of(member_, how, comparable(value_traits<T>::wrap(to)))};
    }

    struct_member member_;
};

// Begins a condition on a member: `where(&task::owner) == "ada"`. Further pointers lead into nested structs:
// `where(&task::place, &place::city)`. Throws std::invalid_argument if weft::fields does not list a member.
template <class Struct, class T, class... Inner>
    requires(!std::is_function_v<T>)
[[nodiscard]] compared_member<Struct, inner_member_type<T, Inner...>> where(T Struct::* member,
                                                                            Inner... inner) {
    return compared_member<Struct, inner_member_type<T, Inner...>>(
        weft::member_at(member, inner...));
}

// The condition that a function of the struct is true: `where<task>([](const task& t) { return …; })`.
// `find` and `live` also take the bare function. Each candidate is built for it, so put cheaper conditions
// first. A live result keeps the function, calls it from any thread, and asks again only when the object
// changes. So its answer must depend on nothing else, and it must not call the replica.
template <has_fields Struct, std::predicate<const Struct&> Function>
    requires(!std::is_member_object_pointer_v<Function>)
[[nodiscard]] condition<Struct> where(Function function) {
    std::vector<std::string> names;
    struct_codec::each_field<Struct>([&](const auto& line, former_fields former) {
        names.emplace_back(line.name);
        for (const former_field* one : former) names.emplace_back(one->name);
    });
    auto decide = [function =
                       std::move(function)](const frozen_object& one) -> std::optional<bool> {
        const std::optional<Struct> content = one.get<Struct>();
        if (!content) return std::nullopt;
        return static_cast<bool>(std::invoke(function, *content));
    };
    return {object_test::by_function(std::move(names), std::move(decide))};
}

// A member that `search` reads: a pointer, or a tuple of pointers into nested structs.
template <class Struct>
struct searched_member {
    // The member is a string, or a set or vector of strings. It may be optional.
    template <class T, class... Inner>
    explicit searched_member(T Struct::* top, Inner... inner)
        : member(weft::member_at(top, inner...)) {
        using leaf = without_optional<inner_member_type<T, Inner...>>;
        static_assert(
            std::same_as<leaf, std::string> || requires {
                requires std::same_as<typename leaf::value_type, std::string>;
            }, "search needs members that are strings, or sets or vectors of strings");
    }
    // The same for a tuple.
    template <class T, class... Inner>
    explicit searched_member(std::tuple<T Struct::*, Inner...> path)
        : searched_member(std::make_from_tuple<searched_member>(path)) {}

    // The struct that has the member.
    using owner = Struct;
    struct_member member;
};

// The condition of a search box: `search(typed, &task::title, &task::note)`. Each typed word begins a word in
// one of these members, whatever its case and accents. In scripts without spaces it may be anywhere. Without
// a word, all objects pass. Give a nested member as `std::tuple(&task::place, &place::city)`.
template <class First, class... More>
    requires requires(First member) { searched_member(member); }
[[nodiscard]] auto search(std::string_view typed, First member, More... more) {
    using searched = decltype(searched_member(member));
    return condition<typename searched::owner>{
        object_test::searching({searched(member).member, searched(more).member...}, typed)};
}

// The part of an ordering that does not depend on the struct.
struct member_order {
    struct_member member;
    bool descends = false;
    bool is_folded = false; // texts are compared as fold_for_order gives them
    sort_key key = {};      // if it has a function, texts are compared by their keys instead
};
// What order_by gives: an ascending order by one member.
template <class Struct>
struct ordering {
    member_order by;
    // The same order, with the greatest first.
    [[nodiscard]] ordering descending() const { return {{by.member, true, by.is_folded, by.key}}; }
    // The same order, but it ignores the case and the accents of texts. No index gives such an order.
    [[nodiscard]] ordering folded() const { return {{by.member, by.descends, true}}; }
    // The same order, but texts are compared by their sort keys. No index gives such an order.
    [[nodiscard]] ordering collated(sort_key key) const {
        return {{by.member, by.descends, false, std::move(key)}};
    }
};

// With several orders, a later one breaks the ties of the earlier ones. The keys break the last ties.
// Further pointers lead into nested structs, as in `where`.
template <class Struct, class T, class... Inner>
[[nodiscard]] ordering<Struct> order_by(T Struct::* member, Inner... inner) {
    static_assert(is_one_value<inner_member_type<T, Inner...>>(),
                  "order_by needs a member that is one value");
    return {{weft::member_at(member, inner...)}};
}

// What `first` gives.
struct first_objects {
    std::size_t count;
};
// Limits a query to its first `count` objects.
[[nodiscard]] constexpr first_objects first(std::size_t count) { return {count}; }

// What `start_after` gives.
struct page_start {
    std::string cursor;
};
// Lets a query go on behind an earlier page: give its page_end::cursor, and the same orders. An empty cursor
// stands for the beginning.
[[nodiscard]] inline page_start start_after(std::string cursor) { return {std::move(cursor)}; }

// Where a page ends.
struct page_end {
    // The place of the last row in the order, as hexadecimal digits. It stays valid if that row changes or
    // goes, after a restart, and at other members. An empty page keeps the cursor that it began with.
    std::string cursor;
    bool has_more = false; // whether a match follows
};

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
    std::string cursor = {}; // as in start_after
};

} // namespace weft
