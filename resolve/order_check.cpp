#include "resolve/order_check.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <numeric>

namespace weft {
namespace {

using outcome_of_order = std::optional<std::vector<value>>; // nothing: the strategy defers

std::string text_of_order(const std::vector<std::size_t>& order) {
    std::string out;
    for (const std::size_t at : order) out += (out.empty() ? "" : ", ") + std::to_string(at + 1);
    return "siblings " + out;
}

std::string text_of_outcome(const outcome_of_order& made) {
    if (!made) return "no decision";
    std::string out;
    for (const value& one : *made) out += (out.empty() ? "" : ", ") + to_string(one);
    return out.empty() ? "a remove" : presentable(out, limits::strategy_reason_bytes_max);
}

result<outcome_of_order> ask_in_order(const resolver& how, const std::vector<sibling>& siblings,
                                      const std::vector<std::size_t>& order) {
    conflict what{conflict_kind::write_write, {"checked"}, {type_kind::lww_register}, {}};
    for (const std::size_t at : order) {
        sibling& one = what.siblings.emplace_back(siblings[at]);
        one.at = {replica_id{what.siblings.size()}, 1};
        if (!one.content) what.kind = conflict_kind::delete_write;
    }
    const decision made = how.resolve(what);
    if (!made.failed.empty()) {
        return fail(made.failed.front().code,
                    made.failed.front().detail + " (" + text_of_order(order) + ")");
    }
    return made.read ? outcome_of_order(made.read->values) : std::nullopt;
}

} // namespace

result<void> check_resolver(const strategy& checked, const std::vector<sibling>& siblings) {
    if (siblings.size() < 2)
        return fail(errc::invalid_argument, "a conflict has at least two siblings");
    if (siblings.size() > limits::checked_siblings_max) {
        return fail(errc::over_limit, std::to_string(siblings.size()) + " siblings, limit " +
                                          std::to_string(limits::checked_siblings_max));
    }
    const resolver how({checked});
    std::vector<std::size_t> given(siblings.size());
    std::iota(given.begin(), given.end(), std::size_t{0});
    const auto first = ask_in_order(how, siblings, given);
    if (!first) return fail(first.error());
    std::vector<std::size_t> order = given;
    for (bool has_more = true; has_more; has_more = std::ranges::next_permutation(order).found) {
        const auto made = ask_in_order(how, siblings, order);
        if (!made) return fail(made.error());
        if (*made == *first) continue;
        const std::string both = "'" + checked.name + "' gives " + text_of_outcome(*first) +
                                 " for " + text_of_order(given) + ", but " + text_of_outcome(*made);
        return fail(errc::invalid_argument,
                    order == given
                        ? both + " when it is asked again. It must depend only on the siblings"
                        : both + " for " + text_of_order(order) +
                              ". Break ties by the content, the member or the stamp");
    }
    return {};
}

} // namespace weft
