#pragma once
#include "find/struct_member.hpp"
#include "replica/structs/typed_siblings.hpp"
#include "resolve/order_check.hpp"
#include "resolve/rules.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

// Conflict rules for the members of structs: docs/resolvers.md.
namespace weft {

// One of several concurrent writes of a T.
template <class T>
struct written {
    T content;
    std::string member = {}; // who wrote it
    std::string region = {};
    hlc stamp = {}; // when, by the writer's clock
};

// What `custom<T>` gives.
template <class T>
struct typed_strategy : strategy {};

// A resolver for values of type T: a single value, or a struct, std::map or std::variant that is stored with
// `as_whole`. `decide` gets the siblings in no meaningful order, and gives the result, or nothing to defer.
// It must be pure, and the same in every process that has this name. It runs on any thread, and must not
// call the replica. It gets removes only if T is a std::optional.
//
//   std::optional<bid> nearest(std::span<const weft::written<bid>> all);
//   weft::custom<bid>("nearest", nearest)
//
// If `decide` throws, the conflict waits. If a sibling is no T, it also cannot be overwritten here.
// Throws std::invalid_argument for a name that rules could not use.
template <class T>
[[nodiscard]] typed_strategy<T>
custom(std::string name,
       std::type_identity_t<std::function<std::optional<T>(std::span<const written<T>>)>> decide) {
    static_assert(value_member<T> || map_member<without_optional<T>>,
                  "a resolver is for a single value, or for a struct, std::map or std::variant");
    auto resolve = [decide = std::move(decide)](const conflict& what) {
        std::vector<written<T>> all;
        auto read = [&all](const sibling& one, const stored_fields& from) {
            all.push_back({T{}, one.member, one.region, one.stamp});
            struct_codec::read_field(from, struct_codec::sibling_field, {}, all.back().content,
                                     true);
            member_tree as_read;
            struct_codec::describe_field(all.back().content, as_read);
            return as_read;
        };
        auto ask = [&all, &decide] {
            std::optional<member_tree> out;
            if (const std::optional<T> made = decide(all))
                struct_codec::describe_field(*made, out.emplace());
            return out;
        };
        return struct_codec::resolve_typed(what, {is_optional<T>, read, ask});
    };
    auto made = struct_codec::make_typed_strategy(std::move(name), std::move(resolve));
    if (!made) throw_invalid_argument(made.error().detail.c_str());
    return {std::move(*made)};
}

// Tries a typed resolver with these siblings in every order, as check_resolver of resolve/order_check.hpp.
template <class T>
[[nodiscard]] result<void> check_resolver(const typed_strategy<T>& checked,
                                          const std::vector<written<T>>& siblings) {
    std::vector<sibling> all;
    for (const written<T>& one : siblings) {
        member_tree member;
        struct_codec::describe_field(one.content, member);
        auto content = struct_codec::register_value(member);
        if (!content) return fail(content.error());
        all.push_back({{}, one.stamp, std::nullopt, one.member, one.region});
        if (!content->is_absent()) all.back().content = std::move(*content);
    }
    return weft::check_resolver(static_cast<const strategy&>(checked), all);
}

// The part of `rule_for` that does not depend on the struct.
[[nodiscard]] rule rule_for_member(std::string prefix, const stored_member& member,
                                   bool may_be_absent, std::vector<strategy> chain);

// Whether a strategy may decide a member of type T.
template <class Strategy, class T>
inline constexpr bool decides_type = std::convertible_to<Strategy, strategy>;
template <class Own, class T>
inline constexpr bool decides_type<typed_strategy<Own>, T> =
    std::same_as<Own, T> || std::same_as<Own, without_optional<T>>;

// The rule for one member of the structs whose keys begin with `prefix`. The strategies are asked in turn;
// without any, conflicts wait for a person. The rule also covers the member's former names. For an optional
// member it keeps removes, so that an empty optional takes part in a conflict.
//
//   weft::rule_for("task:", &task::claim, weft::custom<bid>("nearest", nearest))
//   weft::rule_for("task:", &task::state, weft::priority({"depot"}), weft::fold_max())
//
// Throws std::invalid_argument for a member that is not one register: a counter, a text, a list, or a nested
// struct without `as_whole`.
template <has_fields Struct, class T, class... Strategies>
[[nodiscard]] rule rule_for(std::string prefix, T Struct::* member, Strategies... chain) {
    static_assert(value_member<T> || map_member<without_optional<T>>,
                  "sets and vectors of structs merge by themselves, and take no rule");
    static_assert((decides_type<Strategies, T> && ...),
                  "rule_for takes strategies, and a custom<T> must have the member's type");
    return weft::rule_for_member(std::move(prefix), weft::stored_member_of(member), is_optional<T>,
                                 {strategy(std::move(chain))...});
}

} // namespace weft
