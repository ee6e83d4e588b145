#pragma once
#include "base/env.hpp"
#include "replica/links/lag_history.hpp"
#include "replica/types/status.hpp"
#include "transport/message.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// The text of the Notice by which a member says that it stops cleanly.
inline constexpr std::string_view stop_notice = "it stops";
[[nodiscard]] inline bool is_stop(const notice_message& notice) {
    return notice.code == errc::closed && notice.detail == stop_notice;
}
// Part of the Notice by which it says that it sends no more, because of damage.
inline constexpr std::string_view unreadable_log_notice = "cannot read its log: ";

// What the plan says of a peer. Owned by `neighbours`.
struct peer_plan {
    bool dialable = false;    // the list of members has a URL for it
    bool should_link = false; // it should be linked with this replica
    bool is_stand_in = false; // that is so only because others are away
    instant should_link_since;
    // The peer should be linked, and its link is down, or is up again but not trusted yet.
    bool away = false;
    unsigned losses = 0;      // of its link, in a row
    instant trusted_at;       // once its link is up: when it is no longer `away`
    instant leave_at;         // if it should not be linked: when its link is closed
    bool is_searched = false; // link_search has caused its dial or its link
    // A peer that was removed while it was away is dialed until then, to tell it so.
    instant calls_until;
};

// How quiet links that this side dialed were cut. Owned by idle_cuts.hpp.
struct peer_idle {
    std::int64_t cut_after_ms = 0;  // of silence, if that is how the last link ended
    std::int64_t keep_alive_ms = 0; // shorter than the agreed time; 0 until that is needed
    std::uint64_t nonce = 0;        // of the peer's process then: a restart is no cut
};

// How the peer is dialed. Owned by `peers`.
struct peer_dialing {
    bool dials = false;             // this side dials the peer
    bool connecting = false;        // from dial to Hello
    bool misleads = false;          // its URL led to another member when it was dialed last
    std::uint32_t failures = 0;     // to link with it, since the last open session
    std::uint32_t refusals = 0;     // sessions in a row that it closed soon, and said why
    std::uint32_t replacements = 0; // on a device: links in a row that another copy of it has taken
    // Since the last open session: logins that a proxy or a program was refused, and programs that ended.
    std::uint32_t refused_logins = 0;
    std::uint32_t ended_programs = 0;
    instant next_dial;
    bool sends_preface = false; // the last link was quiet
    peer_idle idle;

    // Of a member with several addresses.
    std::vector<std::string>
        also; // those after the entry's URL; `neighbours` takes them from the list
    // The addresses that took a link but did not lead to the member, and why. They wait until the rest fail.
    std::map<std::string, std::string> passed_over;

    // Of an address to join by.
    std::string led_to;      // the member that answered last
    bool led_here = false;   // this replica itself has answered there
    bool is_patient = false; // no link is known to depend on it, so the pauses grow longer
};

// What went over all links with a peer.
struct peer_traffic {
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
    std::uint64_t changes_in = 0;
    std::uint64_t changes_out = 0;
    std::uint64_t duplicate_runs = 0;

    void add(const peer_traffic& more) {
        bytes_in += more.bytes_in;
        bytes_out += more.bytes_out;
        changes_in += more.changes_in;
        changes_out += more.changes_out;
        duplicate_runs += more.duplicate_runs;
    }
};

// The last comparison of the two states. Of `digests`.
struct peer_digest {
    instant compared{-1};
    bool mismatch = false;
    std::string mismatch_keys; // where the states differ, for people, once that is known
};

// This replica asks linked peers whether a member without a link has its changes. This is the newest such
// question.
struct asked_about_unlinked {
    session_id callback{};  // who was asked, or answered
    std::uint64_t upto = 0; // this replica's newest operation then
    instant at;
    bool answered = false;
};

// How far a peer is behind, and how fast its traffic grows. Of `lags`.
struct peer_lag {
    std::optional<instant> lacks_since; // since when it lacks something, if it is away
    // When the peer had all of this replica's own changes, as another member says.
    instant vouched;
    instant relayed; // when a way without lag last led to the peer
    asked_about_unlinked asked;
    instant next_sample;
    lag_history history;
    lag_level level = lag_level::normal;
    struct {
        growth bytes_in;
        growth bytes_out;
        growth changes_in;
        growth changes_out;
    } rates;
};

// What a replica knows of one peer, beyond the life of a link. The fields at the top say who the peer is and
// what it has, and all parts read them. The groups below them have owners, as in a session.
struct peer_entry {
    std::string url;
    std::string name; // learned from its Hello
    replica_id id{};
    bool given = false;      // an operator or the application named this URL as a peer
    bool joins = false;      // an address to join by, and no member: join_addresses.hpp
    bool listed = false;     // the list of members names it
    bool configured = false; // it counts as a member: it is `given` or `listed`
    std::string counted_as;  // its name in durability::of_members; empty if it is no member
    bool paused = false;
    bool metered = false;    // its line
    bool is_partial = false; // by its last Hello
    bool ever_open = false;
    // This replica joins there, and has no sign yet that its Hello was read. Until then that peer may take
    // its own disk for a majority.
    bool may_not_count_us = false;
    bool is_cofounder = false; // it was linked with this process when neither had a list of members
    bool met = false;          // it said Hello once, perhaps to an earlier process
    bool stopped = false;      // it said so before its last link ended
    std::optional<session_id> session; // the open one
    instant heard;                     // last, on a link that has ended
    std::optional<error> last_error;
    std::optional<error> blocked;
    version_vector has;     // what it was last known to have
    version_vector durable; // what it was last known to have on its disk

    peer_plan plan;
    peer_dialing dialing;
    peer_traffic traffic;
    peer_digest digest;
    peer_lag lag;
    // URLs that are being tried because the peer asked where it is reached. Owned by `addresses`.
    std::vector<std::string> tries;
    // Our snapshot that the peer was fetching when its link broke, and until when it is kept for the peer.
    // Owned by `holders`.
    std::optional<snapshot_ref> fetching;
    instant fetching_until;

    [[nodiscard]] bool is_at(std::string_view address) const {
        return url == address || std::ranges::count(dialing.also, address) > 0;
    }
    [[nodiscard]] bool was_tried() const { return dialing.failures > 0 || ever_open || last_error; }
    // For people: its URL until its name is known.
    [[nodiscard]] const std::string& shown_name() const { return name.empty() ? url : name; }
};

} // namespace weft
