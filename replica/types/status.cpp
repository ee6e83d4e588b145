#include "replica/types/status.hpp"

#include "replica/types/engine_options.hpp"

#include <algorithm>

namespace weft {

std::string_view to_string(peer_state state) {
    switch (state) {
        case peer_state::initializing: return "initializing";
        case peer_state::catching_up: return "catching_up";
        case peer_state::active: return "active";
        case peer_state::paused: return "paused";
        case peer_state::blocked: return "blocked";
        case peer_state::failed: return "failed";
    }
    return "unknown";
}

std::string_view to_string(transfer_phase phase) {
    switch (phase) {
        case transfer_phase::receiving: return "receiving";
        case transfer_phase::waiting: return "waiting";
        case transfer_phase::joining: return "joining";
        case transfer_phase::writing: return "writing";
        case transfer_phase::catching_up: return "catching_up";
    }
    return "unknown";
}

std::string_view to_string(lag_level level) {
    switch (level) {
        case lag_level::normal: return "normal";
        case lag_level::warning: return "warning";
        case lag_level::critical: return "critical";
    }
    return "unknown";
}

std::string replica_status::way_to(std::string_view member) const {
    auto found = std::ranges::lower_bound(distant, member, {}, &distant_member::name);
    return found != distant.end() && found->name == member ? found->via : "";
}

std::string_view to_string(member_state state) {
    switch (state) {
        case member_state::self: return "self";
        case member_state::linked: return "linked";
        case member_state::relayed: return "relayed";
        case member_state::away: return "away";
        case member_state::removed: return "removed";
    }
    return "unknown";
}

std::string_view to_string(sync_policy policy) {
    switch (policy) {
        case sync_policy::commit: return "commit";
        case sync_policy::interval: return "interval";
        case sync_policy::none: return "none";
    }
    return "unknown";
}

} // namespace weft
