#include "replica/links/digests.hpp"

#include "base/limits.hpp"

namespace weft {

digests::digests(step_context& step, const own_ids& ids, const durability& durability,
                 history& history, const peers& peers, sessions& sessions)
    : step_(step), ids_(ids), durability_(durability), history_(history), peers_(peers),
      sessions_(sessions) {}

std::vector<digests::compared_peer> digests::peers_to_compare(std::optional<peer_id> only) const {
    std::vector<compared_peer> out;
    for (const peer_entry& p : peers_) {
        // A peer that is not configured is compared only while it is linked.
        if (only ? peers_.id_of(p) != *only : !(p.configured && p.plan.should_link) && !p.session)
            continue;
        std::string why = p.paused       ? ": paused here by an operator"
                          : p.last_error ? ": " + p.last_error->detail
                                         : std::string();
        out.push_back({p.shown_name(), p.id, fail(errc::unreachable, "not linked" + why)});
        if (p.session) out.back().over = *p.session;
    }
    return out;
}

void digests::verify(const std::vector<compared_peer>& peers, instant deadline,
                     verify_callback done) {
    struct gathered {
        std::vector<peer_verification> all;
        std::size_t open = 0;
        verify_callback done;
    };
    auto all = std::make_shared<gathered>();
    all->done = std::move(done);
    for (const compared_peer& p : peers) {
        std::size_t place = all->all.size();
        all->all.push_back({p.name, p.id, {}, p.other_rules});
        ++all->open;
        auto gather = [all, place](result<comparison> outcome) {
            all->all[place].outcome = std::move(outcome);
            if (--all->open == 0) all->done(std::move(all->all));
        };
        if (p.over && sessions_.find(*p.over) != nullptr) {
            checks_.want(step_, *p.over, deadline, std::move(gather));
            continue;
        }
        error unlinked = p.over ? error{errc::link_lost, "the way to it broke"} : p.over.error();
        step_.ask(answer{[gather, unlinked](const result<void>&) { gather(fail(unlinked)); }, {}});
    }
    if (all->open == 0) step_.ask(answer{[all](const result<void>&) { all->done({}); }, {}});
    step_.again();
}

void digests::compare(session& s, const heartbeat_message& beat) {
    // The digest belongs to the sealed state; an open run would make it another one.
    bool same_vector = beat.applied_hash != 0 && history_.own().is_sealed() &&
                       beat.applied_hash == hash_of_vector(history_.applied());
    peer_entry* entry = sessions_.entry_of(s);
    // After a fork equal vectors name different changes.
    if (entry == nullptr || !same_vector || s.stands_still()) return;
    note_comparison(s, history_.objects().digest(), {beat.digest});
    // A check finds the keys that differ. It works on copies, so writes do not end the search.
    bool search = entry->digest.mismatch && entry->digest.mismatch_keys.empty();
    if (!search || step_.now < s.beats.next_mismatch_check) return;
    s.beats.next_mismatch_check = step_.now.after_ms(limits::mismatch_check_ms);
    checks_.want_keys(s.id);
}

void digests::note_comparison(session& s, const state_digest& ours, const state_digest& theirs) {
    peer_entry* entry = sessions_.entry_of(s);
    if (entry == nullptr) return;
    digest_compared_ = step_.now;
    entry->digest.compared = step_.now;
    if (ours == theirs) {
        entry->digest.mismatch = false;
        entry->digest.mismatch_keys.clear();
        return;
    }
    if (std::exchange(entry->digest.mismatch, true)) return;
    step_.report(severity::error, "digest.mismatch",
                 "equal version vectors, but another state at " + s.name + ": here " +
                     to_string(ours) + ", there " + to_string(theirs) +
                     ". One of the two is damaged in memory or by a defect, or a directory that "
                     "was put back wrote under an id that others knew more of; keep a copy of both "
                     "directories, then run 'weft reset --from MEMBER' at the wrong one");
}

void digests::note_keys(session& s, const std::string& keys) {
    peer_entry* entry = sessions_.entry_of(s);
    if (entry == nullptr || entry->digest.mismatch_keys == keys) return;
    entry->digest.mismatch_keys = keys;
    step_.report(severity::error, "digest.mismatch_keys",
                 "the states here and at " + s.name + " differ in: " + keys);
}

state_image digests::freeze() {
    history_.seal();
    return history_.image();
}

std::string digests::why_missing(dot operation) const {
    auto known = history_.origins().find(operation.replica);
    bool named = known != history_.origins().end() && !known->second.who.member.empty();
    return "operation " + to_string(operation) +
           (named ? " of '" + known->second.who.member + "'" : "") +
           " is there, and did not come here" +
           (durability_.disk_full() ? ": the disk is full here, so nothing is taken" : "");
}

} // namespace weft
