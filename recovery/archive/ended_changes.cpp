#include "recovery/archive/ended_changes.hpp"

#include "recovery/archive/timeline.hpp"
#include "replica/afresh/described.hpp"

#include <algorithm>

namespace weft {

result<void> for_each_ended_change(archive_reader& archive,
                                   const std::function<void(void_change)>& visit,
                                   const version_vector& applied) {
    std::map<replica_id, std::string> members;
    auto visit_pack = [&](const pack_name& pack, const char* why, auto is_ended) -> result<void> {
        if (!members.contains(pack.origin))
            members[pack.origin] = archive.member_of(pack.origin).value_or("");
        auto runs = runs_in_pack(archive.store(), pack);
        if (!runs) return fail(runs.error());
        for (const shared_bytes& run : *runs) {
            auto decoded = decode_run(run.view);
            if (!decoded) return fail(errc::log_damaged, decoded.error().detail);
            if (!is_ended(run_end{(*decoded)->header.end - 1, hash_of(run.view)})) continue;
            for (const change_view& change : (*decoded)->changes) {
                std::vector<object_change> objects = described(change.operations, false);
                if (objects.empty()) continue;
                visit({{pack.origin, change.first},
                       change.stamp,
                       members[pack.origin],
                       why,
                       std::move(objects)});
            }
        }
        return {};
    };
    const timeline& line = archive.current_timeline();
    for (const auto& kept : line.kept_runs()) {
        auto done = visit_pack(kept.first, "the member went on without it", [&](run_end run) {
            return std::ranges::binary_search(kept.second, run);
        });
        if (!done) return done;
    }
    if (line.notes().dropped == line.notes().newest) return {};
    for (const auto& [origin, last_valid] : archive.cut_at()) {
        std::uint64_t after = std::max(last_valid, applied.at(origin));
        for (const pack_name& pack : archive.stored_runs().cover(origin, after, UINT64_MAX - 1)) {
            auto done =
                visit_pack(pack, "it may build on a branch that has ended", [&](run_end run) {
                    return run.counter > after && !line.is_disputed({pack.origin, run.counter});
                });
            if (!done) return done;
            after = pack.end - 1;
        }
    }
    return {};
}

} // namespace weft
