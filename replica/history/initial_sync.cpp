#include "replica/history/initial_sync.hpp"

#include <algorithm>

namespace weft {

initial_sync::initial_sync(step_context& step) : step_(step) {}

void initial_sync::meet(const std::string& peer, const version_vector& has, bool awaits_more) {
    if (std::exchange(is_put_off_, false)) step_.store_identity();
    if (!polls_) return;
    bool knew_of_state = !of_peers_.empty() || !awaiting_.empty();
    awaiting_.erase(peer);
    if (auto known = of_peers_.find(peer); known != of_peers_.end()) {
        known->second = has;             // what it lost since is awaited no more
    } else if (awaits_more && awaits_) { // otherwise it may be our own state that the peer awaits
        awaiting_.insert(peer);
    } else if (!has.empty()) {
        of_peers_.emplace(peer, has);
    }
    if (knew_of_state || (of_peers_.empty() && awaiting_.empty())) return;
    step_.report(severity::info, "state.awaited",
                 "this replica started empty and gets the state of '" + peer +
                     "': until it is here, reads miss some of it, and removes that find nothing "
                     "are refused");
}

void initial_sync::hand_over(std::uint64_t area_givers) {
    handed_over_ = std::max(handed_over_, area_givers);
    if (handed_over_ == area_givers_) step_.store_identity();
}

void initial_sync::end_waiting() {
    awaits_ = polls_ = false;
    of_peers_.clear();
    step_.store_identity();
}

bool initial_sync::poll(const version_vector& applied, dialed_peers dialed) {
    bool lacks = dialed.unanswered || (of_peers_.empty() && !awaiting_.empty()) ||
                 std::any_of(of_peers_.begin(), of_peers_.end(),
                             [&](const auto& e) { return !applied.covers(e.second); });
    if (awaits_ && !lacks) {
        bool alone = of_peers_.empty();
        bool is_unsure = alone && !dialed.all_linked;
        std::string text =
            alone ? "no peer that was reached has any data: it goes on as the first member"
                  : "has the state of its peers";
        if (is_unsure) text += ". A peer that has not answered may have data that is missing here";
        step_.report(is_unsure ? severity::warning : severity::info,
                     alone ? "state.none" : "state.here",
                     "this replica started empty, and " + text);
    }
    bool changed = std::exchange(awaits_, lacks) != lacks;
    if (changed) step_.store_identity();
    polls_ = lacks || (of_peers_.empty() && !dialed.all_linked);
    if (!polls_) {
        of_peers_.clear();
        awaiting_.clear();
    }
    return changed;
}

std::string why_restore_is_awaited(const std::string& member) {
    return "this member started empty, and its archive holds data that it lacks. If all "
           "disks were "
           "lost, stop it, empty its directory, and run 'weft restore URL --dir DIR --replace " +
           member +
           "'. If a member still has the data, start that one. If this is another cluster, give it "
           "an archive "
           "of its own, or start it with --new-cluster";
}

std::string why_awaited(const engine_options& options) {
    std::string out = options.is_common() ? "this replica started empty and awaits the state of "
                                            "its peers, which may have it. Try "
                                            "again when its status says that it awaits no state"
                                          : "the state of area '" + options.area +
                                                "' has not come. Try again once it is here";
    if (options.is_partial()) return out;
    return out + ". If this is the first member of a new cluster, start it once with --new-cluster";
}

} // namespace weft
