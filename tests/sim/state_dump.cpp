#include "tests/sim/state_dump.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weft::sim {
namespace {

std::string with_names(const core& c, const version_vector& all) {
    std::string out;
    for (const auto& e : all.entries())
        out += fmt::format(" {}/{:.4}:{}", c.data.history.member_of(e.replica),
                           to_string(e.replica), e.counter);
    return out.empty() ? " nothing" : out;
}

std::string dump_of_core(core& c) {
    const char* use = why_in_use(c);
    std::string out = fmt::format("id {}{}, {}\n    has{}\n    floor{}\n    confirmed{}\n",
                                  to_string(c.data.ids.id()),
                                  c.data.initial_sync.awaits() ? ", awaits its state" : "",
                                  use != nullptr ? use : "not in use", with_names(c, c.applied()),
                                  with_names(c, c.data.history.floor()),
                                  with_names(c, c.links.holders.of_full().confirmed()));
    for (const auto& [id, s] : c.links.sessions) {
        out += fmt::format("    session with {}: {}; it has {} operations more, and lacks {}\n",
                           s.name,
                           s.blocked     ? s.blocked->detail
                           : s.caught_up ? "caught up"
                                         : "catching up",
                           s.their_applied.operations_beyond(c.applied()),
                           c.applied().operations_beyond(s.their_applied));
    }
    if (const auto why = why_stopped(c)) out += "    stopped: " + why->detail + "\n";
    if (c.links.forks.void_changes() > 0)
        out += fmt::format("    {} void changes\n", c.links.forks.void_changes());
    if (c.links.expiry.holds().has_backlog())
        out += "    backlog: " + c.links.expiry.holds().describe_backlog(c.basics.step.now) + "\n";
    const keyspace& state = c.data.history.objects();
    if (const auto first = state.expiries().first_hidden())
        out += fmt::format("    {} hidden objects, from '{}' on: {}\n",
                           state.expiries().hidden_objects(), first->key.name(),
                           c.links.expiry.outlook().why);
    auto add_file = [&](const attachment_entry& one) {
        out += fmt::format("    file {:.8} of {}, by {}, kept by {}{}\n", one.sha256, one.keys,
                           one.attached_by, one.kept_by, one.collected_ms ? ", collected" : "");
        return true;
    };
    for_each_attachment_entry(state, "", add_file, collected_entries::included);
    return out;
}

} // namespace

std::string dump_of(host& one, const std::optional<std::string>& only_area) {
    if (!one.active()) return one.name() + " is down, paused or without its disk\n";
    std::string out = one.name() + "\n";
    area_set& areas = *ties_of(driver_of(*one)).all;
    if (const auto all = local_member_of(areas).work().count_all()) {
        for (const obstacle& each : all->obstacles)
            out += fmt::format("  {}{}: {}\n", to_string(each.state),
                               each.leaves == obstacle::upload::unfinished ? ", not uploaded" : "",
                               each.why);
    }
    std::vector<std::string> names = areas.names();
    names.insert(names.begin(), "");
    for (const std::string& name : names) {
        if (only_area && name != *only_area) continue;
        out += "  area '" + name + "': ";
        if (const auto engine = areas.engine_of(name)) {
            out += dump_of_core(engine->unlocked_core());
            continue;
        }
        const area_summary& known = areas.find(name)->summary;
        out += fmt::format("closed, hash {:x}, {} operations only here, {} hidden objects {}\n",
                           known.hash, known.only_here, known.expired_objects, known.expiry.why);
    }
    return out;
}

} // namespace weft::sim
