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

} // namespace

object_test object_test::of(struct_member member, relation how, const value& wanted) {
    object_test out{{}, {member.field}};
    // An index does not know the default of a member, nor how the member rounds.
    if (how == relation::equal && member.is_exact && member.absent != wanted && wanted != value())
        out.equal.emplace_back(member.field, wanted);
    out.holds = [read = std::move(member.read), how, wanted](const frozen_object& one) {
        return is_related(read(one), how, wanted);
    };
    return out;
}

object_test object_test::both(object_test a, object_test b) {
    if (!a.holds) return b;
    return {[one = std::move(a.holds), other = std::move(b.holds)](const frozen_object& of) {
                return one(of) && other(of);
            },
            joined_lists(std::move(a.fields), b.fields), joined_lists(std::move(a.equal), b.equal)};
}

object_test object_test::either(object_test a, object_test b) {
    return {[one = std::move(a.holds), other = std::move(b.holds)](const frozen_object& of) {
                return one(of) || other(of);
            },
            joined_lists(std::move(a.fields), b.fields)};
}

object_test object_test::opposite(object_test a) {
    return {[one = std::move(a.holds)](const frozen_object& of) { return !one(of); },
            std::move(a.fields)};
}

} // namespace weft
