#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/step_context.hpp"
#include "replica/storage/mark_store.hpp"
#include "replica/types/status.hpp"

#include <optional>

namespace weft {

// Knows how much of this history the archive has. Decides when the replica notes a time_mark. Warns at
// that pace of reverts that went back at the same time.
class marks {
public:
    marks(step_context& step, const clocks& clocks, durability& durability, const history& history);

    // The next step notes a mark, though none is due.
    void mark_now();
    // `what` is the part of the state that the archive has; nothing if there is no archive. The log is kept
    // for an archive as for a member.
    void is_archived(std::optional<archived_part> what);
    [[nodiscard]] const std::optional<archived_part>& archived() const { return archived_; }

    [[nodiscard]] bool is_clock_doubted() const; // as in time_mark

    // Notes a mark once a second while something changes. Every change must be sealed.
    void tick();
    [[nodiscard]] instant due() const;

private:
    void report_concurrent_reverts();

    step_context& step_;
    const clocks& clocks_;
    durability& durability_;
    const history& history_;

    log_index log_end_at_mark_{}; // where the log ended at the newest mark
    instant next_mark_;
    bool mark_requested_ = false;
    std::string reported_reverts_;
    std::optional<archived_part> archived_;
};

} // namespace weft
