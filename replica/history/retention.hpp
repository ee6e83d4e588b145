#pragma once
#include "replica/step/step_context.hpp"
#include "replica/storage/log.hpp"
#include "replica/types/status.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

enum class log_hold : std::uint64_t {};

enum class compaction_phase : std::uint8_t {
    none,
    keeps_all, // until the new snapshot was read back
    frees
};

// Owns the list of snapshots on the disk and the holds on the log. Decides what stays of both, and for whom.
//
//   snapshots   the newest two, one of which may turn out to be damaged; older ones while peers fetch them
//               and three while a peer's state is joined, because the newest may yet be given up
//   log         the log after the oldest snapshot stays, and so does held log. Older log stays while some
//               member has not confirmed it, until the log is too large
//   full disk   first the log that is kept for members is dropped. Then the older snapshot is dropped, with
//               the log before the newest, once that was read back
//   compaction  only the newest snapshot stays, and of the log before it only what is held or not confirmed
//
// The core removes the files that this class gives up, after it has stored an identity that no longer lists
// them.
class retention {
public:
    // Who fetches the snapshot at that log index, for people; empty if nobody does.
    using fetchers = std::function<std::string(log_index)>;
    // Who did not confirm all of these operations, for people.
    using behind = std::function<std::string(const version_vector&)>;

    // What a start found.
    void start(log_index log_first, std::vector<snapshot_info> there);

    // Oldest first.
    [[nodiscard]] const std::vector<snapshot_info>& snapshots() const { return snapshots_; }
    // A snapshot that was written. It takes the place of one at the same log index.
    void add(const snapshot_info& written);
    // False if it is not there.
    bool remove(log_index at);
    void set_joining(bool joins);
    // Whether a peer fetches that snapshot, or somebody holds it.
    [[nodiscard]] bool is_in_use(log_index at, const fetchers& of) const;
    // Takes out the snapshots that nobody needs any more, and gives their log indexes.
    [[nodiscard]] std::vector<log_index> drop_old(const fetchers& of);
    [[nodiscard]] std::vector<held_snapshot> held_snapshots(const fetchers& of) const;
    // Asks for a check of the fallback snapshot, which may rot unseen: once after each start, and whenever
    // another snapshot becomes the fallback. The newest snapshot needs none: the start read it, or it was
    // just written.
    void want_verified(step_context& step);
    // The start has not read the newest one. Until that is verified, a full disk costs no fallback.
    void doubt_newest() { is_newest_unread_ = !snapshots_.empty(); }
    void verify_newest() { verify_newest_ = true; }
    void verified() { verifying_ = false; }
    [[nodiscard]] bool is_verifying() const { return verifying_ || verify_newest_; }
    [[nodiscard]] bool is_newest_unread() const { return is_newest_unread_; }
    // The files were checked lately, so the fallback needs no check after this start.
    void trust_older() { verify_older_ = false; }
    void trust(log_index at) {
        is_newest_unread_ = is_newest_unread_ && !snapshots_.empty() && snapshots_.back().at != at;
        if (!only_newest_ && compaction_ != compaction_phase::frees) return;
        cut_wanted_ = true;
        next_cut_ = {};
    }

    [[nodiscard]] log_index log_first() const { return log_first_; } // the oldest run that is kept
    // Keeps the log from that run on, however large it grows, and a snapshot at that index if there is one.
    // `why` is for people. A hold ends with `release`, or with the process. outdated if that run is gone.
    [[nodiscard]] result<log_hold> hold(log_index from, std::string why);
    void release(log_hold which);
    // Call disk_full each time the disk refuses a write, and has_space once it has space again.
    void disk_full();
    void has_space();
    [[nodiscard]] bool is_disk_full() const { return full_; }
    void set_compaction(compaction_phase now);
    [[nodiscard]] compaction_phase compaction() const { return compaction_; }
    // Whether the log was searched and cut since the compaction began to free it.
    [[nodiscard]] bool has_cut() const { return has_cut_; }
    // Whether the log may be cut at the newest snapshot, however small its segments are.
    [[nodiscard]] bool keeps_only_newest() const { return kept() == 1; }
    // If it is time to look for log that may be dropped: the run before which to look. `cut` takes the
    // answer. If writes wait for it (`is_urgent`), one snapshot is enough.
    [[nodiscard]] std::optional<log_index> search_cut(instant now, bool is_urgent = false);
    // True if the log begins later from here on.
    [[nodiscard]] bool cut(const run_log::droppable& found);
    // What the last answer says of the log that stays only because it is not confirmed.
    [[nodiscard]] std::uint64_t unconfirmed_bytes() const { return found_.held_bytes; }
    // The same, with what a device keeps in case a member is restored.
    [[nodiscard]] std::uint64_t awaited_bytes() const {
        return found_.held_bytes + found_.confirmed_bytes;
    }
    // The same of the operations before the log's first run. If the log has gaps, the floor is higher.
    [[nodiscard]] const version_vector& before_log() const { return found_.floor; }
    void want_cut() { cut_wanted_ = true; }
    [[nodiscard]] instant due() const { return cut_wanted_ ? next_cut_ : instant::never(); }
    // All of the log up to `end`, oldest first. The bytes of the last part are what the others leave.
    [[nodiscard]] std::vector<held_log> held_log_parts(log_index end, const behind& who) const;
    // Adds to a reason who holds the log.
    [[nodiscard]] std::string with_holds(std::string why) const;

private:
    [[nodiscard]] std::size_t kept() const;

    struct held {
        log_index from{};
        std::string why;
    };

    std::vector<snapshot_info> snapshots_;
    bool verify_older_ = false; // the one to fall back on
    bool is_newest_unread_ = false;
    bool verify_newest_ = false;
    bool verifying_ = false;
    bool joins_ = false;

    log_index log_first_{0};
    std::map<log_hold, held> holds_;
    std::uint64_t next_hold_ = 1;
    instant next_cut_;          // when to look again what of the log may go
    bool cut_wanted_ = false;   // there may be something since then
    bool searches_cut_ = false; // an answer is to come
    run_log::droppable found_;  // the newest answer
    bool full_ = false;         // the disk is full
    bool only_newest_ = false;  // dropping the log that is kept for members made too little room
    compaction_phase compaction_ = compaction_phase::none;
    bool has_cut_ = false;
};

} // namespace weft
