#include "replica/links/idle_cuts.hpp"

#include "base/limits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace weft {

void note_idle_cut(peer_entry& peer, const session& ended, const error& why, step_context& step) {
    constexpr std::int64_t slack_ms = 1'000;
    constexpr std::int64_t least_ms = limits::shortened_keep_alive_ms_min;
    std::int64_t before_ms = std::exchange(peer.dialing.idle.cut_after_ms, 0);
    if (!ended.is_quiet() || !ended.dialed || why.code != errc::link_lost || peer.stopped) return;
    // If what we sent got no answer, the link was dropped at some time in the silence before.
    bool is_exact = !ended.expects_answer();
    std::int64_t silent_ms =
        (is_exact ? step.now : ended.beats.expects_from).ms_since(ended.last_heard);
    if (silent_ms < std::max(ended.beats.survived_ms, least_ms) + slack_ms) return;
    if (std::abs(silent_ms - before_ms) > silent_ms / 5) {
        peer.dialing.idle.cut_after_ms = silent_ms;
        return;
    }
    std::int64_t silent_s = (std::min(silent_ms, before_ms) + 500) / 1'000;
    std::int64_t shorter_s = std::max(is_exact ? silent_s * 4 / 5 : silent_s / 2, least_ms / 1'000);
    peer.dialing.idle.keep_alive_ms = shorter_s * 1'000;
    step.report(
        severity::warning, "link.idle_cut",
        fmt::format("two links with '{0}' were lost after {1} s without traffic, probably "
                    "by a proxy or a NAT. It now gets a keep-alive every {2} s. To keep "
                    "that after a restart, give the device or metered member --keep-alive {2}s",
                    ended.name, silent_s, shorter_s));
}

} // namespace weft
