#pragma once
#include "recovery/archive/archive_worker.hpp"
#include "recovery/archive/merge.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>

namespace weft {

class engine_port;

// Decides when a member merges the objects of its archive (merge.hpp), and when it deletes those that became
// needless. That happens a while later, because somebody may just be listing them. Only what is overdue at
// the start is done without a pause. Works beside the rounds of the archive, and counts time in their
// intervals. Loop thread only.
class archive_merger : public std::enable_shared_from_this<archive_merger> {
public:
    explicit archive_merger(const std::shared_ptr<engine_port>& member);

    // When the member last archived before this process; 0 if it never has.
    void note_last_run(std::uint64_t wall_ms);
    // After each round that succeeded.
    void tick(engine_port& member);
    // Calls `over` once what was overdue at the start is not being worked on.
    void after_overdue(std::function<void()> over);

private:
    using steps = std::vector<merge_step>;
    using names = std::vector<std::string>;

    void go_on(engine_port& member);
    void take_areas(engine_port& member, const result<names>& all);
    void take_plan(engine_port& member, const result<steps>& planned);
    void take_needless(engine_port& member, const result<names>& needless);
    void take_removal(engine_port& member, const result<void>& removed);
    void give_up(engine_port& member, const error& why);
    [[nodiscard]] bool is_due(engine_port& member, std::uint64_t last_ms,
                              std::int64_t intervals) const;

    archive_worker archive_;
    std::int64_t interval_ms_;
    bool busy_ = false;
    bool failure_reported_ = false;
    instant next_poll_;
    std::uint64_t common_merged_ms_ = 0;
    std::uint64_t areas_merged_ms_ = 0;
    bool has_looked_ = false;
    bool has_planned_parcels_ = false;
    bool catches_up_ = true; // with what is overdue at the start
    std::function<void()> on_caught_up_;
    std::deque<std::string>
        areas_; // that are still to be planned; the empty name is the common one
    std::deque<merge_step> steps_;
    std::set<std::string, std::greater<>>
        needless_; // the newest marks go first: formats.md says why
};

} // namespace weft
