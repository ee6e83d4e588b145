#include "replica/links/removals.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

removals::removals(const engine_options& options, const own_ids& ids, membership& membership,
                   peers& peers, sessions& sessions, session_teardown& session_teardown)
    : options_(options), ids_(ids), membership_(membership), peers_(peers), sessions_(sessions),
      teardown_(session_teardown) {}

bool removals::keeps_out(const std::string& name, replica_id id,
                         std::span<const replica_id> before) const {
    return membership_.was_removed(name, id, before) && !pardoned_.contains(id);
}

void removals::leave_removed() {
    if (membership_.was_removed(options_.name, ids_.id(), ids_.past())) {
        membership_.learn_own_removal();
        teardown_.drop_all(removal_of_member(options_.name));
        for (peer_entry& p : peers_) p.dialing.dials = p.plan.should_link = false;
        return;
    }
    std::vector<session_id> gone;
    for (const session* s : sessions_.with_detours()) {
        if (s->open && keeps_out(s->name, s->their_id, s->greeting.rights)) gone.push_back(s->id);
    }
    for (session_id id : gone) {
        session& s = sessions_.at(id);
        notify(s);
        teardown_.drop(id, removal_of_member(s.name), true);
    }
}

void removals::notify(session& s) {
    if (std::exchange(s.greeting.sent_removals, true)) return;
    removals_message all{membership_.listed().removals};
    all.all.insert(all.all.end(), membership_.listed().void_removals.begin(),
                   membership_.listed().void_removals.end());
    all.all.resize(std::min(all.all.size(), limits::vector_entries_max));
    sessions_.send(s, std::move(all));
}

// Both sides join the two lists of removals, so both decide alike. If neither side is removed by the joined
// list, the link is closed, and the next one finds the peer pardoned.
void removals::on_removals(session& s, const removals_message& theirs) {
    notify(s);
    std::vector<removal> all = theirs.all;
    for (const auto* ours : {&membership_.listed().removals, &membership_.listed().void_removals})
        all.insert(all.end(), ours->begin(), ours->end());
    (void)take_void(all);
    if (membership_.is_named(all, options_.name, ids_.id(), ids_.past())) {
        membership_.learn_own_removal();
        return teardown_.drop(s.id, removal_of_member(options_.name), false);
    }
    if (!s.greeting.held) return;
    const hello_message& who = *s.greeting.held;
    if (membership_.is_named(all, who.name, who.id, who.rights))
        return teardown_.drop(s.id, removal_of_member(who.name), true);
    pardoned_.insert(who.id);
    if (peer_entry* entry = sessions_.entry_of(s)) entry->plan.calls_until = {};
    teardown_.drop(
        s.id,
        {errc::closed, "'" + who.name + "' was removed by a member that had itself been removed"},
        false);
}

} // namespace weft
