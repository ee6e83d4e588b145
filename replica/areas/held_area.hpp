#pragma once
#include "replica/areas/area_summary.hpp"
#include "replica/areas/area_ties.hpp"
#include "replica/types/region_exposure.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace weft {

class core;
class deferred_files;
class replica;
struct state_digest;

using area_answer = std::function<void(result<void>)>;

// One area that a member holds. A closed area takes no memory beyond this struct.
//
//   threads  only the loop changes it. area_set's mutex guards `summary`, `stopped`, `expected`, `asked_for`
//            and the pointer `open`
struct held_area {
    std::string name;
    area_summary summary;
    std::optional<error> stopped; // why it cannot be opened
    bool expected = false;  // a peer has offered it to this full member, and nothing of it came yet
    bool asked_for = false; // by a caller, since the loop checked last
    std::atomic<std::int64_t> changed_ns{INT64_MIN}; // in this process; from any thread
    std::uint64_t closed_bytes =
        0; // of its state in the member's memory_budget, while it is closed
    std::uint64_t trimmed_to_bytes =
        UINT64_MAX; // the limit for which it was last opened, to cut its log

    struct in_memory {
        std::shared_ptr<driver> engine;
        std::shared_ptr<replica> shown; // what callers get: while they hold it, the area stays open
        std::shared_ptr<deferred_files> deferred; // set if the area had no files when it was opened
        core_glance last;
        instant used;
        // Whether the area's files, as they were when it was opened, are durable. Until then peers hear
        // nothing of the area.
        bool durable = false;
        std::size_t channels_to_come = 0; // open channels that wait for `durable`
        bool linked = false;              // each linked holder has a channel, or one is wanted
        bool catching_up = false;         // area_offers counts a channel as catching up
        bool closing = false;             // the summary is final
        version_vector confirmed;         // at a member: by others, before the area was opened
    };
    std::unique_ptr<in_memory> open;
    // What the loss of the whole area would cost, and its hash then. So it need not be opened again for that.
    std::unique_ptr<std::pair<std::uint64_t, region_exposure>> whole_loss;

    // Whether the area has presence or messages for its holders, though their hashes may be equal.
    [[nodiscard]] bool wants_links() const { return open && open->last.wants_links; }
};

[[nodiscard]] core_glance glance_at(const core& decisions);

// Why changes of that core's area cannot be applied, here or at a peer; nothing if they can.
[[nodiscard]] std::optional<error> why_stopped(const core& decisions);

// area_summary::hash of an area with that state; 0 if it never had a change.
[[nodiscard]] std::uint64_t area_hash(const version_vector& seen, const state_digest& digest);

// The summary of an open area as it is now. `archive` is the hash that `archived_at` gets.
[[nodiscard]] area_summary summary_of(core& decisions, const version_vector& confirmed,
                                      std::uint64_t archive);

// Whether the area has a channel between a device and a member, and so many writers that new Hellos would
// cost far more than the next change.
[[nodiscard]] bool is_costly_to_link(const core& decisions);

// What closing the area would end, that a caller or a peer waits for. Null if there is nothing.
[[nodiscard]] const char* why_in_use(const core& decisions);

} // namespace weft
