#include "replica/links/duplicate_id_detection.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// A process whose link was replaced, and that comes back so often, is alive. A dead one may have left two
// Hellos: one on the link that it dialed, and one on the link that it accepted.
constexpr unsigned rival_returns = 3;
constexpr std::int64_t rival_ms = 3 * std::int64_t{limits::backoff_ms_max};

} // namespace

void duplicate_id_detection::note_replaced(const session& gone, instant now) {
    auto old = [now](const process& p) { return now.ms_since(p.heard) >= rival_ms; };
    std::erase_if(replaced_, [&](const auto& e) {
        return std::all_of(e.second.begin(), e.second.end(), old);
    });
    auto& of_id = replaced_[gone.their_id];
    std::erase_if(of_id, old);
    auto known = std::find_if(of_id.begin(), of_id.end(),
                              [&](const process& p) { return p.nonce == gone.greeting.nonce; });
    if (known == of_id.end()) {
        of_id.push_back({gone.greeting.nonce, gone.last_heard});
    } else {
        known->heard = gone.last_heard;
    }
}

bool duplicate_id_detection::found(const hello_message& hello,
                                   const std::map<session_id, session>& sessions, instant now) {
    auto at = replaced_.find(hello.id);
    if (at == replaced_.end()) return false;
    std::vector<process>& of_id = at->second;
    auto mine = std::find_if(of_id.begin(), of_id.end(),
                             [&](const process& p) { return p.nonce == hello.process_nonce; });
    if (mine == of_id.end()) return false;
    mine->heard = now;
    auto lives = [&](std::uint64_t nonce, instant heard) {
        return nonce != hello.process_nonce && now.ms_since(heard) < rival_ms;
    };
    bool rival = std::any_of(of_id.begin(), of_id.end(),
                             [&](const process& p) { return lives(p.nonce, p.heard); }) ||
                 std::any_of(sessions.begin(), sessions.end(), [&](const auto& e) {
                     return e.second.open && e.second.their_id == hello.id &&
                            lives(e.second.greeting.nonce, e.second.last_heard);
                 });
    if (!rival) {
        replaced_.erase(at);
        return false;
    }
    return ++mine->returns >= rival_returns;
}

} // namespace weft
