#pragma once
#include "base/env.hpp"
#include "base/limits.hpp"
#include "resolve/audit_trail.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

struct audit_log_options {
    std::uint64_t age_ms_max = limits::audit_age_ms_max;
    std::uint64_t bytes_max = limits::audit_bytes_max;
    std::uint64_t segment_bytes = limits::audit_segment_bytes;
};

// The audit trail on a disk: segments of entries, `audit-<position>.weft`; docs/internals/formats.md, "Audit
// trail".
//
//   damage     never stops a start, and never gives a wrong entry. It is reported by file and offset. Entries
//              behind it are still found, also behind a damaged header. Only a torn tail is cut, with a
//              warning. An unreadable segment stays until the trail is too large, or a later one is too old
//   retention  the oldest segments go, whole, when they are too old or the trail is too large. For size, the
//              newest segment never goes. A segment spans an eighth of the age limit
//              (limits::audit_segments_an_age). While there are entries, ages are checked every
//              limits::audit_poll_ms. So an entry outlives the limit by at most an eighth plus that interval
//   restart    a replay makes the same decisions again, in the same order. The id and the log run of an entry
//              tell whether the trail has it. Entries before the oldest one here were removed by retention,
//              and do not come back. For a conflict that came with a snapshot the run is not known: its
//              decision is added if the trail lacks it, and if its writes are newer than what was removed
class audit_log final : public audit_trail {
public:
    // Makes no file before the first entry is appended.
    [[nodiscard]] static result<std::unique_ptr<audit_log>> open(env& environment,
                                                                 audit_log_options options);

    // Call it once, before any append. It adds the decisions of a replay that the trail never had. It also
    // adds up to limits::audits_at_once_max missing entries for the conflicts that are `open`. With `anew`,
    // other rules decide those from now on. A decision that other rules have made alike is not recorded
    // again. Each entry in `open` gets the time since which the trail knows its conflict.
    [[nodiscard]] result<void> take_replayed(std::vector<audit_entry>& decided,
                                             std::span<audit_entry> open, bool anew = false);
    // Calls its argument with the entry of each open conflict.
    using open_entries = std::function<void(const std::function<void(audit_entry&)>&)>;
    // Gets an entry about a conflict that is neither open nor known to be settled. Gives the entry that
    // settles it, if the new rules have ended it.
    using ended_entry = std::function<std::optional<audit_entry>(const audit_entry&)>;
    // The same, without all entries of open conflicts in memory at once. `ended` is used with `anew`.
    [[nodiscard]] result<void> take_replayed_with(std::vector<audit_entry>& decided,
                                                  const open_entries& for_each_open, bool anew,
                                                  const ended_entry& ended = {});

    [[nodiscard]] result<void> append(std::vector<audit_entry>& entries) override;
    void sync_later(std::function<void(result<void>)> done) override;
    [[nodiscard]] result<audit_page> find(const audit_query& asked) override;
    [[nodiscard]] std::uint64_t size_bytes() const override { return size_bytes_; }
    result<void> sync_now() override;
    void stop() override { retention_timer_.reset(); }

private:
    struct segment {
        std::uint64_t start = 0; // the bytes of all segments before it, of those that are gone, too
        std::uint64_t size = 0;
        hlc oldest{UINT64_MAX};
        hlc newest{};

        [[nodiscard]] bool readable() const { return newest != hlc{}; } // has an intact entry
    };
    audit_log(env& environment, audit_log_options options);
    [[nodiscard]] result<void> read_segments();
    [[nodiscard]] result<void> read_segment(std::uint64_t start, bool last);
    void remember(const audit_entry& entry);
    [[nodiscard]] bool repeats_decision(const audit_entry& entry) const;
    void add_ended(std::vector<audit_entry>& decided, const ended_entry& ended);
    [[nodiscard]] result<void> begin_segment();
    [[nodiscard]] result<void> append_some(std::span<const audit_entry> entries,
                                           std::size_t& written);
    [[nodiscard]] result<void> write(byte_view records, hlc oldest, hlc newest);
    [[nodiscard]] bool newest_takes_more() const;      // false if the segment is full or too old
    [[nodiscard]] std::uint64_t kept_since_ms() const; // older entries have expired
    [[nodiscard]] bool too_old(const segment& one) const;
    void retain();
    void schedule_retention(); // sets the timer, if there are entries
    void count_bytes();
    using sync_callback = std::function<void(result<void>)>;
    void begin_sync(); // unless one is in progress, or nobody waits
    void sync_next(std::vector<std::shared_ptr<file>> left);
    void synced(const result<void>& outcome);

    env environment_; // they outlive the trail
    audit_log_options options_;
    std::vector<segment> segments_; // oldest first
    std::atomic<std::uint64_t> size_bytes_{0};
    std::shared_ptr<file> open_; // the newest one, if it can be appended to
    std::vector<std::shared_ptr<file>> unsynced_;
    bool directory_unsynced_ = false;         // a segment was made since the last sync
    std::vector<sync_callback> syncing_;      // wait for the sync in progress
    std::vector<sync_callback> sync_waiters_; // wait for the next sync
    std::unique_ptr<timer> retention_timer_;
    bool retention_scheduled_ = false;
    std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
    // Only until take_replayed. `known_`: entry -> the newest log run that made it. `since_`: conflict that
    // is not settled -> since when the trail knows it. `oldest_`: the first entry of all.
    using hash = std::array<std::uint64_t, 2>;
    struct first_entry {
        hash id{};
        hlc at;
        log_index run{};
    };
    std::map<hash, log_index> known_;
    struct first_known {
        hlc at;
        std::uint64_t rules = 0;
    };
    std::map<hash, first_known> since_;
    struct last_decision {
        std::uint64_t content = 0; // a hash
        std::uint64_t rules = 0;
        std::optional<log_index> settled_at = {};
    };
    std::map<hash, last_decision>
        decided_; // for each conflict, also for one that is settled by now
    std::optional<first_entry> oldest_;
};

[[nodiscard]] std::string audit_name(std::uint64_t start);
[[nodiscard]] std::optional<std::uint64_t> parse_audit_name(std::string_view name);

} // namespace weft
