#include "replica/resets/reset_kind.hpp"

#include "base/check.hpp"
#include "base/shell_word.hpp"

namespace weft {

result<void> check_loss(reset_kind kind, const reset_options& asked, const reset_summary& found,
                        std::string_view area) {
    const reset_rules rules = rules_of(kind);
    WEFT_CHECK(rules.loses != reset_rules::losing::by_heal_check);
    const bool may_accept = rules.loses == reset_rules::losing::if_accepted;
    if (found.lost_own_operations > 0 && !(may_accept && asked.accept_own_loss)) {
        return fail(errc::outdated,
                    "'" + asked.from + "' lacks " + std::to_string(found.lost_own_operations) +
                        " operations of this device that are no longer in its log, so a reset "
                        "would erase them. Save the area with 'weft export --area " +
                        word_for_shell(std::string(area)) + "', then reset with --accept-own-loss");
    }
    const std::uint64_t lost = found.lost_operations - found.lost_own_operations;
    if (lost == 0 || (may_accept && asked.accept_loss)) return {};
    return fail(
        errc::outdated,
        "at least " + std::to_string(lost) + " operations that '" + asked.from + "' lacks are " +
            (rules.voids == reset_rules::voiding::all_lacked ? "of other replicas, or " : "") +
            "here only as state, and would be lost; save what "
            "matters with 'weft export', then reset with --accept-loss");
}

} // namespace weft
