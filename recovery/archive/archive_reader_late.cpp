// Which changes belong to a moment although no mark of that time has them.
#include "recovery/archive/archive_reader.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {

result<void> moment::add_late(const run_header& header, const shared_bytes& run,
                              const stamp_trust& trust,
                              const std::function<bool(dot)>& is_of_device) {
    std::uint64_t done = upto.at(header.origin);
    if (header.oldest.ms() > wall_ms || header.first > done + 1 || header.end <= done + 1 ||
        trust.last <= done)
        return {};
    auto is_there = [&](const version_vector::entry& e) {
        dot cause{e.replica, e.counter};
        return upto.covers(cause) || (is_of_device && is_of_device(cause));
    };
    auto decoded = decode_run(header, run.view);
    if (!decoded) return fail(decoded.error());
    for (const change_view& one : (*decoded)->changes) {
        if (one.end <= done + 1) continue;
        std::uint64_t made_ms = one.stamp.ms() + trust.behind_ms;
        bool belongs = trust.earliest_ms <= made_ms && made_ms <= wall_ms &&
                       one.end - 1 <= trust.last && std::ranges::all_of(one.dependencies, is_there);
        if (!belongs) break;
        for (const auto& e : one.dependencies) upto.advance(e.replica, e.counter);
        upto.advance(header.origin, one.end - 1);
    }
    return {};
}

result<moment> archive_reader::at_exactly(std::uint64_t wall_ms) {
    auto ended = on_ended_branch(wall_ms);
    if (!ended) return fail(ended.error());
    if (*ended) return std::move(**ended);
    auto out = at_time(wall_ms);
    if (!out) return out;
    auto known = contacts();
    return known ? with_late_changes(std::move(*out), wall_ms, *known) : fail(known.error());
}

result<stamp_trust> archive_reader::trust_at(replica_id origin, std::uint64_t wall_ms,
                                             std::span<const contact> known) {
    auto member = member_of(origin);
    if (!member) return known.empty() ? result<stamp_trust>() : fail(member.error());
    stamp_trust out = trust_in(known, *member, wall_ms);
    if (!out.was_linked) return out;
    auto soon = marked(wall_ms + contact_slack_ms);
    if (!soon) return fail(soon.error());
    out.last = soon->at(origin);
    return out;
}

result<moment> archive_reader::with_late_changes(moment marked, std::uint64_t wall_ms,
                                                 std::span<const contact> known) {
    result<moment> out = std::move(marked);
    out->wall_ms = wall_ms;
    auto run_at = run_source();
    std::map<replica_id, std::string> unread; // of damaged packs, and why
    std::map<replica_id, stamp_trust> trusts;
    auto is_of_device = [this](dot cause) {
        auto packs = runs_.all().find(cause.replica);
        return packs != runs_.all().end() && packs->second.back().end > cause.counter &&
               is_device_name(member_of(cause.replica).value_or(""));
    };
    version_vector before;
    do { // again, as one change may be the cause of another member's
        before = out->upto;
        for (const auto& [origin, packs] : runs_.all()) {
            for (std::uint64_t done = UINT64_MAX; done != out->upto.at(origin);) {
                done = out->upto.at(origin);
                if (packs.back().end <= done + 1) break;
                auto run = run_at({origin, done + 1});
                if (!run) unread[origin] = run.error().detail;
                if (!run || !*run) break;
                auto header = read_run_header((**run).view);
                if (!header) return fail(header.error());
                if (header->oldest.ms() > wall_ms) break;
                if (!trusts.contains(origin)) {
                    auto trust = trust_at(origin, wall_ms, known);
                    if (!trust) return fail(trust.error());
                    trusts[origin] = *trust;
                }
                if (auto added = out->add_late(*header, **run, trusts[origin], is_of_device);
                    !added)
                    return fail(added.error());
            }
        }
    } while (!before.covers(out->upto));
    if (!unread.empty()) out->wall_ms = 0;
    for (const auto& [origin, why] : unread)
        out->open.push_back(to_string(origin) + " (" + why + ")");
    return out;
}

} // namespace weft
