#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Whether a replica's work is uploaded: docs/pending.md.
namespace weft {

// What a sync indicator shows.
enum class sync_state : std::uint8_t {
    offline, // no other full member is linked
    syncing, // changes or files are on their way, in either direction
    idle,    // it is linked, and nothing is left to do
    blocked, // something does not go on by itself
};
// The name of the enumerator.
[[nodiscard]] std::string_view to_string(sync_state state);

// The work of a device or member that no other full member is known to keep, over all its areas.
struct pending_status {
    sync_state state = sync_state::offline;
    std::string reason = {}; // for people; never empty if offline, blocked or not uploaded
    // When a full member was last heard, in Unix milliseconds; 0 if that is not known.
    std::uint64_t last_contact_ms = 0;

    // Another full member has all own changes and all files on its disk. In doubt this is false, even if all
    // counts are 0. Only this field says whether the directory may be erased.
    bool uploaded = false;
    std::uint64_t changes = 0; // own transactions that are not confirmed
    bool is_exact = true;      // false if there may be more, because the log no longer has them
    std::uint64_t void_changes = 0; // that a reset has left listed
    std::uint64_t attachments = 0;  // that are only here
    std::uint64_t attachment_bytes = 0;
    std::vector<std::string> areas =
        {}; // that have any of this work, sorted; "" is the common area

    std::uint64_t incoming_attachments = 0; // that are still to come
    std::uint64_t incoming_bytes = 0;

    bool operator==(const pending_status&) const = default;
};
// The callback of replica::on_pending.
using pending_callback = std::function<void(const pending_status&)>;

// Which keys replica::pending_keys gives.
struct pending_range {
    std::string prefix = {};
    std::string after = {}; // only keys behind this one
    std::size_t limit = 1'000;
};
// Keys with changes or files that are not uploaded, sorted. Deleted keys are among them.
struct pending_page {
    std::vector<std::string> keys;
    bool has_more = false; // behind the last of them
    bool is_exact = true;  // as in pending_status
};

// The files that a replica has yet to fetch and to give, as they were about a second ago.
struct attachment_traffic {
    std::uint64_t wanted = 0; // attachments that it lacks, and fetches
    std::uint64_t wanted_bytes = 0;
    std::uint64_t stuck = 0; // attachments that nobody gives it, or that nobody takes
    std::string why_stuck = {};
    std::map<std::string, std::uint64_t> unsent_bytes = {}; // an estimate for each linked member
};

} // namespace weft
