#pragma once
#include "base/thread_safety.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/areas/area_store.hpp"
#include "replica/step/effect.hpp"

#include <atomic>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace weft {

class area_set;

// Keeps the parts of a change in several areas together. Each part is one run in the log of its area.
//
//   writing    the parts of an own change go into one record of the area_store. The common area has a log of
//              its own. So the record is synced before the common part is appended, and is valid only once
//              that part is durable. A record holds at most one change with a common part: with two, a crash
//              could leave the first common part without the record
//   sending    a run says only the change's number and how many parts it has. Its sender informs each peer
//              which of the other parts lie in areas that the peer holds. A partial member that passes a
//              change on may not know them all. Then a partial receiver asks the full members
//   receiving  a part waits in its core (part_gate) until those other parts can be applied, or are there
//              already. Then all are applied under the locks of all their areas. No part waits longer than
//              limits::parts_wait_ms, nor for an area that is stopped or being released
//
// Loop thread only, but for `made` and `record_is_taken`.
class joint_changes {
public:
    joint_changes(area_set& areas, area_store& store);

    // An own change was sealed. The caller still holds the locks of all its areas. From any thread.
    void made(std::uint64_t number, std::vector<part_place> parts);
    // Has the areas append all parts that were made.
    void before_record();
    // The same, for the store: it ends the record next.
    void before_record_ends();
    // Whether a change with a common part must wait for the next record. From any thread, under the lock of
    // the common area.
    [[nodiscard]] bool record_is_taken() const { return record_is_taken_; }
    // False if the record cannot end now.
    [[nodiscard]] bool end_record();
    // The common area is about to append runs. After an error it must not.
    [[nodiscard]] result<void> before_common_runs();
    // Whether the store waits for the common area's log.
    [[nodiscard]] bool depends() const { return !depends_on_.empty(); }
    void confirm(const version_vector& common_durable);
    // The common area is about to start afresh, and may lose operations that records depend on. After this
    // call those records stay without them, unless `has_new` or `depends` is true.
    [[nodiscard]] result<void> end_dependencies(const version_vector& common_durable);
    [[nodiscard]] bool has_new() const { return has_made_; }

    // The parts of that change that are known here.
    [[nodiscard]] std::vector<part_place> parts_of(std::uint64_t number) const;
    // Whether these are all its parts, also those in areas that are not held here.
    [[nodiscard]] bool knows_all(std::uint64_t number) const;
    void on_parts_reported(const change_parts& parts_report, instant now);
    void on_ready(const std::string& area, const part_ready& ready, instant now);
    // Applies the changes whose parts are ready, or have waited long enough.
    void tick(instant now);
    [[nodiscard]] bool waits() const { return !waiting_.empty(); }

    // Removes that area from all changes that are known here, also in the file.
    void forget(const std::string& area);

private:
    struct known_change {
        std::vector<part_place> parts;
        instant reported_at;   // when a peer last reported it
        bool all = false;      // as in `knows_all`
        bool all_held = false; // no other part lies in an area that is held here
    };
    struct waiting_change {
        std::uint32_t parts = 0;
        std::map<std::string, dot> ready; // by area
        instant since;
        instant next_question;
    };

    void load();
    bool add(std::uint64_t number, const std::vector<part_place>& parts, bool all);
    void remember(std::uint64_t number, const std::vector<part_place>& parts, bool all);
    void write_all();
    [[nodiscard]] bool is_whole(std::uint64_t number, waiting_change& change, instant now);
    [[nodiscard]] bool is_awaited(const part_place& part);
    void apply(std::uint64_t number, const waiting_change& change);

    area_set& areas_;
    area_store& store_;
    std::unique_ptr<disk> files_;

    checked_mutex mutex_;
    std::vector<change_parts> made_ WEFT_GUARDED_BY(mutex_);
    std::atomic<bool> has_made_{false};
    std::atomic<bool> record_is_taken_{false};
    bool record_depends_ = false; // the change that took the record is in it
    std::uint64_t records_ended_ = 0;
    bool syncs_before_common_ = false;
    version_vector depends_on_;

    std::map<std::uint64_t, known_change> known_;
    std::deque<std::uint64_t> oldest_first_;
    std::size_t entries_in_file_ = 0;

    std::map<std::uint64_t, waiting_change> waiting_;
    instant unaided_since_ = instant::never(); // no full member could be asked for parts
    instant last_whole_;                       // when a change was last applied with all its parts
};

} // namespace weft
