#include "replica/resets/heal_check.hpp"

#include "replica/core.hpp"
#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

// An own run may lie in the queue of any member that the device has linked with. It is harmless there only if
// it builds on a change that no member has.
bool has_admissible_run(const set_aside& all) {
    std::set<replica_id> seen;
    return std::ranges::any_of(all.void_runs, [&](const shared_bytes& run) {
        const replica_id origin = read_run_header(run.view)->origin;
        if (!all.branch_of(origin)->own || !seen.insert(origin).second) return false;
        auto decoded = decode_run(run.view);
        if (decoded && repeats_change_of(all.had, (*decoded)->operations)) return false;
        return !decoded || std::ranges::all_of((*decoded)->changes, [&](const change_view& change) {
            return std::ranges::all_of(change.dependencies, [&](const auto& e) {
                return all.had.covers({e.replica, e.counter});
            });
        });
    });
}

// What a member wrote after the decision was lost in a later disaster. A stamp in the future dates nothing.
bool is_loss_accepted(const heal_findings& found) {
    return found.accepted_loss_ms > 0 &&
           std::ranges::none_of(found.all.void_runs, [&](const shared_bytes& run) {
               const run_header header = *read_run_header(run.view);
               return !is_device_name(found.all.branch_of(header.origin)->member) &&
                      header.oldest.ms() > found.accepted_loss_ms &&
                      header.oldest.ms() <= found.now_ms;
           });
}

} // namespace

std::optional<heal_refusal> check_healing(const heal_findings& found) {
    using enum heal_obstacle;
    const set_aside& all = found.all;
    if (!found.knows_all_holders) return heal_refusal{may_be_elsewhere};
    if (found.has_own_state) return heal_refusal{own_work_left_log};
    if (std::ranges::any_of(all.branches,
                            [](const void_branch& one) { return one.own && !one.is_lacked; }))
        return heal_refusal{own_fork};
    if (!found.is_forked &&
        (has_admissible_run(all) || (all.branches.empty() && !found.has_other_state)))
        return heal_refusal{may_be_elsewhere};
    if (!all.refused.empty()) return heal_refusal{would_be_listed, all.refused.begin()->second};
    if (is_loss_accepted(found)) return std::nullopt;
    if (found.has_other_state || found.is_forked) return heal_refusal{has_work_of_members};
    std::optional<heal_refusal> out;
    for_each_void_change(all, [&](const old_change& old) {
        if (old.branch.own || (out && out->why == has_work_of_members)) return;
        const bool is_of_device = is_device_name(old.branch.member);
        if (is_of_device &&
            (found.given == nullptr || found.at_writers.covers(old.id()) ||
             written_changes(*found.given, old.branch.name()).has(old.change.stamp)))
            return;
        out = {is_of_device ? has_work_of_devices : has_work_of_members,
               "the change " + to_string(old.id()) + " of '" + old.branch.member + "'"};
    });
    return out;
}

std::optional<heal_refusal> rehearse_healing(const core& device, const state_image& given,
                                             const replica_identity& who, set_aside all,
                                             std::uint64_t wall_ms) {
    engine_options options = device.basics.options;
    options.memory.reset();
    options.cache.reset();
    options.blocks.reset();
    auto copy = std::make_unique<core>(std::move(options), 1);
    copy->basics.step.wall_ms = wall_ms;
    copy->start({.id = who.id}, {}, device.basics.step.now);
    (void)copy->data.history.start_afresh(state_image(given), who);
    const rejoin_replay::outcome done = copy->data.rejoin_replay.write_own(all, wall_ms);
    if (!all.refused.empty())
        return heal_refusal{heal_obstacle::would_be_listed, all.refused.begin()->second};
    if (done.waiting > 0) return heal_refusal{heal_obstacle::follows_other_device};
    return std::nullopt;
}

} // namespace weft
