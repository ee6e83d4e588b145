#pragma once
#include "base/random.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/links/member_reach.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peer_table.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// What an earlier process knew of a member. It is only shown, and decides nothing.
struct last_contact {
    std::string url;
    instant heard;
    bool stopped = false;
    version_vector has; // on its disk
};
using last_contacts = std::map<std::string, last_contact, std::less<>>; // by name

// Owns what is known of each peer beyond the life of a link. Decides how long to wait before a peer is
// dialed again.
class peers final : public peer_table {
public:
    peers(const engine_options& options, random_generator& random, step_context& step,
          durability& durability, const history& history, initial_sync& initial_sync,
          membership& membership);

    // Whether a link, open or not, belongs to that entry.
    using used_by_link = std::function<bool(peer_id)>;

    // `met` is as in replica_identity.
    void start(std::span<const std::string> met);
    // Adds a peer that an operator or the application names. `joins`: the URL is only an address to join by.
    // over_limit: there are too many.
    [[nodiscard]] result<void> give(const std::string& url, bool joins, instant now,
                                    const used_by_link& uses);
    // An entry for a new peer. It is an empty one or, if the table is full, that of a peer that connected by
    // itself and has gone. An entry that a link still `uses` is never taken.
    [[nodiscard]] std::optional<peer_id> free_entry(const used_by_link& uses);
    // Two entries turn out to be one peer, which came by itself before its configured URL led to it.
    void merge(peer_id from, peer_id into);
    // Notes which replica answers for that entry now.
    void meet(peer_entry& entry, const hello_message& hello);

    // Each holds until that member says Hello.
    void recall(last_contacts all) { contacts_ = std::move(all); }
    [[nodiscard]] const last_contacts& recalled() const { return contacts_; }
    [[nodiscard]] const last_contact* recalled(const peer_entry& p) const; // or null
    // A peer that had stopped may run again, and be linked only with others.
    void forget_stops();
    // Whether a peer without a link is known to have all that is here.
    [[nodiscard]] bool had_all(const peer_entry& p) const;

    void schedule_dial(peer_entry& entry, bool after_failure);
    // Dials all addresses of that peer that are not passed over.
    void begin_dial(peer_entry& p);
    // A link to `url` has ended without a session with that peer. True if other addresses are dialed now.
    [[nodiscard]] bool dials_other_address(peer_entry& p, const std::string& url, const error& why);
    // `lacks_scheme` is as in dial_failed.
    void cannot_reach(peer_entry& p, error why, bool lacks_scheme = false);
    // A proxy or a program could not log in. Call it before schedule_dial.
    void note_refused_login(peer_entry& p);
    // A URL of that peer led to another member, or to this replica.
    void mislead(peer_entry& p, const std::string& url, const std::string& where);
    // The link with that peer is down, or up again: see `neighbours`.
    void note_away(peer_entry& entry, bool away);
    // Tells initial_sync how far dialing has come.
    void check_initial_sync();
    // Whether a peer may have the state that this replica awaits. That is a peer that was not tried yet, or
    // one that accepted a link, even a silent one.
    [[nodiscard]] bool state_comes() const;
    // For people: what the first state waits for.
    [[nodiscard]] std::string why_no_state() const;

    [[nodiscard]] result<peer_id> find(std::string_view name_url_or_id) const;
    // See replica::id_of.
    [[nodiscard]] result<replica_id> replica_of(std::string_view member) const;
    // Whether the entry stands for a member that was not removed, or for a peer that may be one.
    [[nodiscard]] bool is_member(const peer_entry& p) const {
        return (p.configured || !p.name.empty()) && !membership_.listed().is_gone(p.name);
    }
    // By name.
    [[nodiscard]] std::vector<std::string> other_members() const;
    // Whether the entry belongs to a member other than `name`, which is listed or was removed.
    [[nodiscard]] bool is_of_other_member(const peer_entry& p, const std::string& name) const;
    // Whether the options or add_peer named this private URL.
    [[nodiscard]] bool was_given(const std::string& url) const {
        return private_urls_.contains(url);
    }

    member_reach reach; // also of members that have no entry
    // Missing members that run are in a minority, and dial this one often. So it may dial them seldom.
    bool is_dialed_by_missing = false;
    std::string discovery_warning; // from the transport `lan:`, for the status; may be empty

private:
    const engine_options& options_;
    random_generator& random_;
    step_context& step_;
    durability& durability_;
    const history& history_;
    initial_sync& initial_sync_;
    membership& membership_;
    std::set<std::string> private_urls_;
    last_contacts contacts_;
};

} // namespace weft
