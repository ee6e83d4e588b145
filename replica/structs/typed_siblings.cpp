#include "replica/structs/typed_siblings.hpp"

#include "replica/structs/packed_members.hpp"
#include "resolve/strategies.hpp"

#include <algorithm>

namespace weft::struct_codec {
namespace {

bool has_value(const sibling& one) { return one.content && *one.content != value(); }

object map_holding(const sibling& one) {
    map_store map;
    if (has_value(one)) {
        const child_ref place{sibling_field, {type_kind::lww_register}};
        object& field = map.find_or_insert(place);
        field.as<register_store<value>>() = {dot{replica_id{1}, 1}, {one.stamp, *one.content}};
        map.settle(place, field, false);
    }
    return {std::move(map)};
}

error unreadable_sibling(const sibling& one, const unreadable_object& why) {
    const std::string writer = one.member.empty() ? "another member" : "'" + one.member + "'";
    const std::string inner =
        why.field.substr(std::min(why.field.size(), sibling_field.size() + 1));
    return {errc::incompatible, "it cannot read what " + writer + " wrote: " +
                                    (inner.empty() ? "that" : "field '" + inner + "'") + " is " +
                                    why.holds};
}

} // namespace

result<value> register_value(const member_tree& member) {
    if (member.is_absent) return value::absent();
    if (member.what == member_tree::form::value) return member.content;
    auto packed = pack_member(member);
    if (!packed) return fail(packed.error());
    return std::move(packed->content);
}

result<std::optional<reading>> resolve_typed(const conflict& what, const typed_steps& steps) {
    const std::array<std::string_view, 1> path{"sibling"};
    std::vector<std::pair<const sibling*, member_tree>> as_read;
    for (const sibling& one : what.siblings) {
        if (!has_value(one) && !steps.is_optional) continue;
        const object map = map_holding(one);
        std::optional<unreadable_object> failure;
        as_read.emplace_back(&one, steps.read(one, {&map, path, nullptr, failure}));
        if (failure) return fail(unreadable_sibling(one, *failure));
    }
    if (as_read.empty()) return reading{{value()}, std::nullopt}; // all writes are nulls
    const auto decided = steps.decide();
    if (!decided) return fail(decided.error());
    if (!*decided) return std::nullopt;
    auto made = register_value(**decided);
    if (!made) return fail(made.error());
    for (const auto& [one, member] : as_read) {
        if (const auto again = register_value(member); !again || *again != *made) continue;
        return one->content ? reading{{*one->content}, one->at} : reading{{}, one->at};
    }
    if (made->is_absent()) return reading();
    return reading{{std::move(*made)}, std::nullopt};
}

result<strategy> make_typed_strategy(std::string name, resolve_function resolve) {
    // A process without the function would take a name of weft's own for that strategy.
    if (name.empty() || name.front() == ' ' || name.back() == ' ' || !is_utf8(name) ||
        name.find_first_of("()>") != std::string::npos || parse_resolver(name)) {
        return fail(errc::invalid_argument,
                    "a resolver cannot be called '" + presentable(name, limits::who_bytes_max) +
                        "': give it a name that no strategy of weft has, without ( ) or >");
    }
    return strategy{.name = std::move(name), .resolve = std::move(resolve), .is_typed = true};
}

} // namespace weft::struct_codec
