#pragma once
#include "base/check.hpp"
#include "replica/types/pending.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace weft {

// Something that keeps a replica from being idle.
struct obstacle {
    enum class upload : std::uint8_t { unaffected, unfinished };

    sync_state state{}; // that it causes
    upload leaves{};
    std::string why; // for people
};

// Sets `state`, `reason` and `uploaded`. Of the gravest obstacles, the first gives the reason.
inline void judge_by(const std::vector<obstacle>& all, pending_status& out) {
    out.uploaded = std::ranges::count(all, obstacle::upload::unfinished, &obstacle::leaves) == 0;
    out.state = sync_state::idle;
    for (sync_state graver : {sync_state::syncing, sync_state::offline, sync_state::blocked}) {
        const auto first = std::ranges::find(all, graver, &obstacle::state);
        if (first == all.end()) continue;
        out.state = graver;
        out.reason = first->why;
    }
    WEFT_CHECK(out.uploaded || !out.reason.empty());
}

} // namespace weft
