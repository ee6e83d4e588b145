#pragma once
#include "replica/history/local_changes.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/holder_poll.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the registers whose leftovers (crdt/summed_register.hpp) this replica may have to end. Decides when it
// says `forget`, and when it removes notes of copies (state/copy_notes.hpp).
//
//   own rows     cannot grow once this replica has seen the write that took them
//   ended ids    an id has ended if it has a successor, or if its member was removed. Its rows can grow only
//                by runs that some member has already. So all holders must say that they have no more. A
//                member that is linked with all knows that; else the first holder asks over detours
//   notes        go once all holders have them, and all that those had then is here. The same is asked of the
//                devices that may write, for limits::copy_note_ms at most
class tombstone_collection {
public:
    tombstone_collection(const engine_options& options, step_context& step, const own_ids& ids,
                         const arbiter& arbiter, history& history, local_changes& changes,
                         const membership& membership, const peers& peers, detours& detours,
                         expiry& expiry);

    struct writing_devices {
        const std::vector<std::string>* names = nullptr; // null while they are not known
        const sessions* linked = nullptr;                // null until a device has linked
    };
    // `devices` is called only while there are notes.
    template <class Devices>
    void tick(Devices devices) {
        if (history_.objects().may_hold_sums() || arbiter_.conflicts().copies() != nullptr ||
            asked_)
            look(devices);
    }
    [[nodiscard]] instant due() const;

private:
    using place = std::vector<std::string>;

    void look(const std::function<writing_devices()>& devices);
    void forget_sums();
    void remove_notes(const map_store& all, const writing_devices& devices);
    // `hear` gets the sessions with the other holders.
    [[nodiscard]] bool have_holders_answered(const std::function<void(const session&)>& hear,
                                             bool defers = true);
    [[nodiscard]] instant next_poll() const;
    void find_all(const map_store& in, place& path);
    [[nodiscard]] std::set<replica_id> complete_ids(std::set<replica_id> ended);
    void plan_poll();
    // False if leftovers of ended ids stay there for now.
    bool check_place(const place& where, const std::set<replica_id>& ended,
                     const std::set<replica_id>& complete);
    [[nodiscard]] std::set<replica_id> ended_ids() const;

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    const arbiter& arbiter_;
    history& history_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    detours& detours_;
    expiry& expiry_;

    std::set<place> to_check_;
    std::set<place> waiting_for_links_; // places with rows of ended ids
    std::size_t ended_id_count_ = 0;    // when the whole state was searched last
    instant next_poll_;
    std::optional<holder_poll> asked_; // while relayed holders are asked
    instant next_asking_;
    bool has_unseen_step_ = false;     // since the last look at notes
    bool notes_await_holders_ = false; // and have for a while
    unsigned askings_ = 0;             // since all tombstones were gone
};

} // namespace weft
