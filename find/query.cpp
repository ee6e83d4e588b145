#include "find/query.hpp"

#include <algorithm>

namespace weft {
namespace {

bool is_related(const value& has, object_test::relation how, const value& wanted) {
    using relation = object_test::relation;
    std::weak_ordering order = compare_as_sql(has, wanted);
    if (how == relation::equal) return std::is_eq(order);
    if (how == relation::unequal) return std::is_neq(order);
    if (has.kind() == value_kind::null || wanted.kind() == value_kind::null) return false;
    if (how == relation::less) return std::is_lt(order);
    if (how == relation::at_most) return std::is_lteq(order);
    return how == relation::greater ? std::is_gt(order) : std::is_gteq(order);
}

template <class T>
std::vector<T> joined_lists(std::vector<T> first_part, const std::vector<T>& rest) {
    first_part.insert(first_part.end(), rest.begin(), rest.end());
    return first_part;
}

using object_predicate = std::function<bool(const frozen_object&)>;

object_predicate failing(const object_test& test) {
    return test.fails ? test.fails : object_predicate(std::not_fn(test.holds));
}
object_predicate all_of_two(object_predicate a, object_predicate b) {
    return [a = std::move(a), b = std::move(b)](const frozen_object& of) { return a(of) && b(of); };
}
object_predicate any_of_two(object_predicate a, object_predicate b) {
    return [a = std::move(a), b = std::move(b)](const frozen_object& of) { return a(of) || b(of); };
}

std::vector<std::string> fields_of_member(const struct_member& member) {
    return joined_lists(member.former, {member.field});
}

// An index does not know the default of a member, nor how the member rounds.
bool can_index_find(const struct_member& member, const value& wanted) {
    return member.is_exact && std::is_neq(compare_as_sql(member.absent, wanted)) &&
           wanted != value();
}

bool is_less_as_sql(const value& a, const value& b) { return std::is_lt(compare_as_sql(a, b)); }

// Empty if no value stands in that relation.
std::vector<rank_range> ranges_of(object_test::relation how, const value& wanted) {
    using relation = object_test::relation;
    const rank_range::end at{wanted, how != relation::less && how != relation::greater};
    if (how == relation::equal) return {{at, at}};
    if (wanted.kind() == value_kind::null) return {};
    if (how == relation::less || how == relation::at_most) return {{{value(), false}, at}};
    return {{at}};
}

void note_ranges(object_test& in, struct_member member, std::vector<rank_range> ranges) {
    if (member.ordered_like == value()) return;
    in.ranges.push_back({std::move(member), std::move(ranges)});
    in.is_only_ranges = true;
}

// Two conditions on one member become one, unless both are lists of values.
void add_ranges(std::vector<member_ranges>& to, member_ranges more) {
    const auto same = std::ranges::find_if(to, [&](const member_ranges& one) {
        return one.member.field == more.member.field &&
               (one.ranges.size() == 1 || more.ranges.size() == 1);
    });
    if (same == to.end()) return to.push_back(std::move(more));
    if (more.ranges.size() != 1) same->ranges.swap(more.ranges);
    for (rank_range& one : same->ranges) one.narrow_to(more.ranges.front());
    std::erase_if(same->ranges, [](const rank_range& one) { return one.is_empty(); });
}

template <class Decide>
object_test test_by(std::vector<std::string> fields, const Decide& decide) {
    auto may_be = [&](bool outcome) {
        return [decide, outcome](const frozen_object& one) { return decide(one) != !outcome; };
    };
    return {may_be(true), std::move(fields), {}, may_be(false)};
}

// False if the member is unreadable.
bool append_folded_texts(std::string& to, const struct_member& member, const frozen_object& of) {
    auto append = [&to](const value& one) {
        append_searchable(to, one.as_text().value_or(""));
        return !one.is_absent();
    };
    if (!member.read_elements) return append(member.read(of));
    const auto elements = member.read_elements(of);
    return elements && std::ranges::all_of(*elements, append);
}

} // namespace

object_test object_test::of(struct_member member, relation how, const value& wanted) {
    object_test out = test_by(
        fields_of_member(member), [read = member.read, how, wanted](const frozen_object& one) {
            const value has = read(one);
            return has.is_absent() ? std::nullopt : std::optional(is_related(has, how, wanted));
        });
    if (how == relation::equal && can_index_find(member, wanted))
        out.equal.emplace_back(member.field, wanted);
    if (how != relation::unequal) note_ranges(out, std::move(member), ranges_of(how, wanted));
    return out;
}

object_test object_test::one_of(const struct_member& member, std::vector<value> wanted) {
    std::ranges::sort(wanted, is_less_as_sql);
    wanted.erase(std::unique(wanted.begin(), wanted.end(),
                             [](const value& a, const value& b) { return !is_less_as_sql(a, b); }),
                 wanted.end());
    object_test out =
        test_by(fields_of_member(member), [read = member.read, wanted](const frozen_object& one) {
            const value has = read(one);
            return has.is_absent()
                       ? std::nullopt
                       : std::optional(std::ranges::binary_search(wanted, has, is_less_as_sql));
        });
    std::vector<rank_range> ranges;
    ranges.reserve(wanted.size());
    for (const value& one : wanted) ranges.push_back({{one}, rank_range::end{one}});
    note_ranges(out, member, std::move(ranges));
    if (std::ranges::all_of(wanted, [&](const value& one) { return can_index_find(member, one); }))
        out.among.emplace_back(member.field, std::move(wanted));
    return out;
}

object_test object_test::containing(const struct_member& member, value wanted) {
    auto is_wanted = [wanted = std::move(wanted)](const value& one) {
        return std::is_eq(compare_as_sql(one, wanted));
    };
    return test_by(fields_of_member(member), [read = member.read_elements,
                                              is_wanted](const frozen_object& one) {
        const auto all = read(one);
        return all ? std::optional(std::ranges::any_of(*all, std::cref(is_wanted))) : std::nullopt;
    });
}

object_test object_test::searching(std::vector<struct_member> members, std::string_view typed) {
    constexpr std::size_t usual_bytes = 256;
    const search_words words(typed);
    if (words.empty()) members.clear();
    std::vector<std::string> read;
    for (const struct_member& one : members)
        read = joined_lists(std::move(read), fields_of_member(one));
    return test_by(std::move(read),
                   [members, words](const frozen_object& one) -> std::optional<bool> {
                       std::string folded;
                       folded.reserve(usual_bytes);
                       bool is_readable = true;
                       for (const struct_member& member : members)
                           is_readable = append_folded_texts(folded, member, one) && is_readable;
                       if (words.are_in(folded)) return true;
                       return is_readable ? std::optional(false) : std::nullopt;
                   });
}

object_test
object_test::by_function(std::vector<std::string> read,
                         const std::function<std::optional<bool>(const frozen_object&)>& decide) {
    return test_by(std::move(read), decide);
}

bool object_test::surely_holds(const frozen_object& one) const {
    if (one.type() != type_id{type_kind::map}) return false;
    return fails ? !fails(one) : !holds || holds(one);
}

object_test object_test::both(object_test a, object_test b) {
    if (!a.holds) return b;
    auto fails = any_of_two(failing(a), failing(b));
    for (member_ranges& one : b.ranges) add_ranges(a.ranges, std::move(one));
    return {all_of_two(std::move(a.holds), std::move(b.holds)),
            joined_lists(std::move(a.fields), b.fields),
            joined_lists(std::move(a.equal), b.equal),
            std::move(fails),
            joined_lists(std::move(a.among), b.among),
            std::move(a.ranges),
            a.is_only_ranges && b.is_only_ranges};
}

object_test object_test::either(object_test a, object_test b) {
    auto fails = all_of_two(failing(a), failing(b));
    return {any_of_two(std::move(a.holds), std::move(b.holds)),
            joined_lists(std::move(a.fields), b.fields),
            {},
            std::move(fails)};
}

object_test object_test::opposite(object_test a) {
    auto holds = failing(a);
    return {std::move(holds), std::move(a.fields), {}, std::move(a.holds)};
}

} // namespace weft
