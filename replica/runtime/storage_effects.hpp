#pragma once
#include "replica/runtime/audit_writer.hpp"
#include "replica/runtime/driver_parts.hpp"
#include "replica/runtime/write_order.hpp"
#include "replica/step/effect.hpp"

#include <cstdint>
#include <functional>
#include <vector>

namespace weft {

class driver;

// Performs the effects of a core on its identity, log, snapshots, staged states, marks and audit trail. Their
// outcomes go back to the driver as events. Runs and the identity go through write_order, and some effects
// here wait for those. Loop thread only.
class storage_effects {
public:
    storage_effects(driver& of, const driver_parts& parts, write_order& writes)
        : driver_(of), parts_(parts), writes_(writes), audits_(parts) {}

    void perform(persist_identity& what) { writes_.store(what); }
    void perform(append_log& what);
    void perform(sync_log& what);
    void perform(release_state& what);
    void perform(read_log& what);
    void perform(find_log_cut& what);
    void perform(drop_log& what);
    void perform(end_log_segment& what);
    void perform(write_snapshot& what);
    void perform(remove_snapshot& what);
    void perform(verify_snapshot& what);
    void perform(set_aside_snapshot& what);
    void perform(read_state& what);
    void perform(stage_state& what);
    void perform(join_state& what);
    void perform(join_difference& what);
    void perform(work_in_slices& what);
    void perform(discard_staged& what);
    void perform(note_mark& what);
    void perform(record_audit& what);

    [[nodiscard]] mark_store& marks() const { return *parts_.marks; }
    [[nodiscard]] snapshot_store& snapshots() const { return *parts_.snapshots; }
    [[nodiscard]] const audit_trail& audits() const { return *parts_.audits; }
    // Whether no identity and no run waits for the disk.
    [[nodiscard]] bool has_written_all() const { return writes_.is_idle(); }

    // Runs are in the log now, so the decisions about them may go into the audit trail.
    void on_runs_appended() { audits_.write(); }
    // Calls `then` with the next mark that the core notes, once.
    void after_next_mark(std::function<void(const time_mark&)> then) {
        mark_waiters_.push_back(std::move(then));
    }
    // A page of the audit trail. `done` is called once: on the loop, or at once if the driver is closed. From
    // any thread.
    void find_audits(audit_query query, std::function<void(result<audit_page>)> done);

    // As in lazy_check, of the log and of the areas' store. From any thread, while the driver is open.
    [[nodiscard]] std::string problem() const;
    // A read for that session has failed. Damage that the start has passed over stops only that session,
    // because the next start would pass over it again. Any other failure stops the replica.
    void on_unreadable_log(session_id of, const error& why);
    void once_audits_are_durable(std::function<void()> then);
    [[nodiscard]] result<void> sync_audits_now() {
        audits_.write();
        return parts_.audits->sync_now();
    }

private:
    [[nodiscard]] std::uint64_t log_bytes_allowed() const;

    driver& driver_;
    const driver_parts& parts_;
    write_order& writes_;
    audit_writer audits_;
    std::vector<std::function<void(const time_mark&)>> mark_waiters_;
};

} // namespace weft
