#include "replica/history/marks.hpp"

#include "base/limits.hpp"
#include "replica/history/reverts.hpp"
#include "replica/state/catalogue.hpp"

#include <algorithm>

namespace weft {

marks::marks(step_context& step, const clocks& clocks, durability& durability,
             const history& history)
    : step_(step), clocks_(clocks), durability_(durability), history_(history) {}

version_vector vector_of(std::span<const origin_state> all) {
    version_vector out;
    for (const origin_state& o : all) out.advance(o.origin, o.counter);
    return out;
}

version_vector time_mark::vector() const { return vector_of(applied); }

void marks::mark_now() {
    mark_requested_ = true;
    step_.again();
}

void marks::is_archived(std::optional<archived_part> what) {
    archived_ = std::move(what);
    step_.again();
}

instant marks::due() const {
    bool changed = log_end_at_mark_ != history_.tail().end() && !history_.applied().empty();
    return changed ? next_mark_ : instant::never();
}

// Where no majority says which clock is right, a full member believes its own more than a partial member's.
// Else one gateway without a battery would leave the archive without times.
bool marks::is_clock_doubted() const {
    if (!clocks_.is_doubted()) return false;
    std::vector<clock_difference> others = clocks_.of_members().differing();
    if (others.empty()) return true;
    catalogue members = read_catalogue(history_.objects());
    return std::ranges::any_of(others, [&](const clock_difference& one) {
        const listed_member* listed = members.find(one.member);
        return listed == nullptr || !listed->what.partial;
    });
}

void marks::tick() {
    if (step_.now < due() && !mark_requested_) return;
    if (std::exchange(mark_requested_, false) || archived_)
        durability_.ask_for_sync(); // only what is durable is archived
    log_end_at_mark_ = history_.tail().end();
    next_mark_ = step_.now.after_ms(limits::mark_ms);
    step_.ask(note_mark{{step_.wall_ms, is_clock_doubted(), history_.tail().end(), history_.heads(),
                         history_.objects().digest()}});
    report_concurrent_reverts();
}

void marks::report_concurrent_reverts() {
    std::string both = concurrent_reverts(history_.objects());
    if (std::exchange(reported_reverts_, both) == both || both.empty()) return;
    step_.report(
        severity::warning, "revert.concurrent",
        "the reverts " + both +
            " were concurrent. What both undid or restored in a counter, text or list counts "
            "twice: check the keys that they share. 'weft revert --forget' ends this warning");
}

} // namespace weft
