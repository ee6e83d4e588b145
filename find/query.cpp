#include "find/query.hpp"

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

} // namespace

object_test object_test::of(struct_member member, relation how, const value& wanted) {
    object_test out{{}, joined_lists(std::move(member.former), {member.field})};
    // An index does not know the default of a member, nor how the member rounds.
    if (how == relation::equal && member.is_exact && member.absent != wanted && wanted != value())
        out.equal.emplace_back(member.field, wanted);
    auto may_be = [&](bool outcome) {
        return [read = member.read, how, wanted, outcome](const frozen_object& one) {
            value has = read(one);
            return has.is_absent() || is_related(has, how, wanted) == outcome;
        };
    };
    out.holds = may_be(true);
    out.fails = may_be(false);
    return out;
}

object_test object_test::both(object_test a, object_test b) {
    if (!a.holds) return b;
    auto fails = any_of_two(failing(a), failing(b));
    return {all_of_two(std::move(a.holds), std::move(b.holds)),
            joined_lists(std::move(a.fields), b.fields), joined_lists(std::move(a.equal), b.equal),
            std::move(fails)};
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
