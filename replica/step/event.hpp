#pragma once
#include "base/env.hpp"
#include "replica/step/detour_end.hpp"
#include "replica/storage/log.hpp"
#include "replica/storage/snapshot_store.hpp"
#include "replica/storage/transfer_store.hpp"
#include "replica/types/bundle.hpp"
#include "transport/link_timeouts.hpp"
#include "transport/message.hpp"

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace weft {

struct device_account; // replica/links/device_account.hpp

// All that can happen to a replica, beside calls of the application.

struct link_up { // dialed, if there is a peer, or accepted
    session_id session{};
    std::optional<peer_id> peer;
    std::string url;
    std::optional<std::vector<std::string>> certified = {}; // as link::certified
    std::shared_ptr<device_account> device = {};            // the channel of a device, at a member
    std::shared_ptr<const detour_up> detour = {};
    link_timeouts timeouts = {};
};
struct dial_failed {
    peer_id peer{};
    error why;
    bool lacks_scheme = false; // this member has no transport for any of the addresses
};
struct received {
    session_id session{};
    message what;
    std::size_t frame_bytes = 0;
};
struct link_down {
    session_id session{};
    error why;
};
struct log_synced { // answers sync_log
    log_index durable_end{};
};
struct log_rest { // what the log has behind some run
    std::uint64_t bytes = 0;
    log_index end{};
};
struct log_read { // answers read_log
    session_id session{};
    log_index first{};
    std::vector<shared_bytes> runs;
    bool for_check = false;
    log_rest rest = {};
};
struct snapshot_written {        // answers write_snapshot
    snapshot_info what;          // after a failure: the size that did not fit, or else 0
    std::optional<error> failed; // then nothing is left of it
};
struct snapshot_verified { // answers verify_snapshot
    log_index at{};
    std::optional<error> failed; // not_found if it is not there any more
};
struct log_cut_found { // answers find_log_cut
    run_log::droppable what;
};
struct state_read { // answers read_state
    session_id session{};
    snapshot_ref snapshot;
    std::uint64_t offset = 0;
    result<shared_bytes> data;
};
struct staging_failed {
    error why;
};
struct state_joined { // answers join_state
    result<joined_state> outcome;
};
struct disk_state { // an append was refused for lack of space, or works again
    bool full = false;
};
struct peer_command { // an operator's
    peer_id peer{};
    bool pause = false;
};
struct peer_change { // adds a URL to link with; with `ends`, removes that peer's URLs
    std::string url;
    std::optional<peer_id> ends = {};
};
struct network_change {}; // as the application says
struct brought_runs {     // runs of a bundle
    struct answer {
        std::uint64_t changes = 0;
        std::uint64_t known = 0;
        std::string waits_for; // as in bundle_outcome
        dot missing;
        std::optional<error> refused;
    };
    bundle_content what;
    std::shared_ptr<answer> answer_box; // filled in by the step
};
// The deadline passed, local changes wait in the open run, or a link has room again.
struct woken {};
// The channel of one device has room again.
struct link_drained {
    session_id session{};
};

struct event {
    instant now;
    std::uint64_t wall_ms = 0;
    std::variant<woken, link_up, dial_failed, received, link_down, log_synced, log_read,
                 snapshot_written, snapshot_verified, log_cut_found, state_read, staging_failed,
                 state_joined, disk_state, peer_command, peer_change, network_change, brought_runs,
                 link_drained>
        what;
    log_index logged = {}; // runs before it can be read from the log
};

} // namespace weft
