#include "replica/types/missed_changes.hpp"

#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

// The changes of a run that are not known yet, without who made them.
result<void> take_run(byte_view run, const subscription_filter& wanted, missed_changes& into) {
    auto header = read_run_header(run);
    if (!header) return fail(header.error());
    std::uint64_t seen = into.position.seen.at(header->origin);
    if (header->end - 1 <= seen) return {};
    auto decoded = decode_run(*header, run);
    if (!decoded) return fail(decoded.error());
    for (const change_view& change : (*decoded)->changes) {
        if (change.end - 1 <= seen) continue;
        std::vector<object_change> objects;
        for (const operation& op : change.operations) {
            if (wanted.matches(op.path[0])) describe(op, objects);
        }
        if (objects.empty()) continue;
        for (object_change& one : objects) one.may_change_list = true; // the log does not tell
        change_event event;
        event.first = {header->origin, change.first};
        event.end = change.end;
        event.stamp = change.stamp;
        event.objects = object_changes(std::move(objects));
        into.events.push_back(std::move(event));
    }
    into.position.seen.advance(header->origin, header->end - 1);
    return {};
}

} // namespace

result<missed_changes> read_missed(driver& here, change_position since,
                                   const subscription_filter& wanted) {
    run_log& log = here.log();
    std::uint64_t rules_version = 0;
    bool there = here.on_loop([&] {
        const core& c = here.unlocked_core();
        rules_version = c.conflicts().rules().version();
        if (since.next == log_index{}) since.next = c.data.history.first_beyond(since.seen);
        return since.seen.covers(c.data.history.floor());
    });
    if (!there || !since.seen.covers(log.floor())) {
        return fail(errc::outdated, "the log does not go back to that position any more");
    }
    if (since.rules_version.value_or(rules_version) != rules_version)
        return fail(errc::outdated, "that position was read under other conflict rules");
    missed_changes out;
    log_index at = std::max({since.next, log.first(), log.seek(since.seen)});
    out.position = std::move(since);
    auto runs = log.read(at, limits::watch_slice_bytes);
    if (!runs) return fail(runs.error());
    for (const shared_bytes& run : *runs) {
        if (auto taken = take_run(run.view, wanted, out); !taken) return fail(taken.error());
        at = next(at);
    }
    out.position.next = at;
    here.on_loop([&] {
        core& c = here.unlocked_core();
        for (change_event& event : out.events) {
            event.member = c.data.history.member_of(event.first.replica);
            event.local = event.member == here.options().name;
            event.rules_version = rules_version;
            event.objects.read_now(c.view());
        }
        out.newest = c.data.history.newest_position().seen;
    });
    return out;
}

} // namespace weft
