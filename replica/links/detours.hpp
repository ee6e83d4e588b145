#pragma once
#include "replica/links/sessions.hpp"
#include "replica/step/detour_end.hpp"

#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace weft {

// A detour is wanted while a copy of its lease exists. Any thread may drop one.
using detour_lease = std::shared_ptr<const void>;

// The refusal of a detour to a member that is away.
[[nodiscard]] inline error no_way_to(const std::string& member) {
    return {errc::unreachable, "no way leads to '" + member + "'"};
}

// Owns which members this core needs a session with, whether or not it has a link with them. Decides when a
// detour is opened, tried again, and given up. replica/detours/ carries it, and `detour_sessions` speaks over
// it.
class detours {
public:
    detours(const engine_options& options, step_context& step, const peers& peers,
            sessions& sessions)
        : options_(options), step_(step), peers_(peers), sessions_(sessions) {}

    // No detour is opened while there is a link. Null on a device.
    [[nodiscard]] detour_lease need(const detour_end& with);
    // The open session over a link, or else over the own detour; else null.
    [[nodiscard]] session* session_with(const detour_end& with);
    // Why the last try has failed, if none has succeeded and nobody has taken a lease since; else null.
    [[nodiscard]] const error* refusal(const detour_end& with) const;

    // False if that own detour is not wanted.
    [[nodiscard]] bool on_up(const session& s);
    void on_ended(const session& gone, const error& why);
    // No neighbour was asked.
    void on_refused_here(const detour_end& with, const error& why, instant now);

    [[nodiscard]] bool empty() const { return needs_.empty(); }
    // Gives the detours that are to be closed.
    [[nodiscard]] std::vector<session_id> tick();
    [[nodiscard]] instant due() const;
    void check_invariants() const;

private:
    struct need_of {
        std::weak_ptr<const void> lease;
        std::optional<session_id> session;
        bool is_opening = false;
        instant next_try;
        unsigned failures = 0;
        std::optional<error> refused;
        instant closes_at = instant::never(); // once it has no lease
    };
    [[nodiscard]] session* linked(const std::string& member) const;
    static void back_off(need_of& one, const error& why, instant now, std::int64_t pause_ms_max);

    const engine_options& options_;
    step_context& step_;
    const peers& peers_;
    sessions& sessions_;

    std::map<detour_end, need_of> needs_;
};

} // namespace weft
