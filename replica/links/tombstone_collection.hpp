#pragma once
#include "replica/history/local_changes.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/holder_poll.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the registers whose leftovers (crdt/summed_register.hpp) this replica may have to end. Decides when it
// says `forget`.
//
//   own rows     cannot grow once this replica has seen the write that took them
//   ended ids    an id has ended if it has a successor, or if its member was removed. Its rows can grow only
//                by runs that some member has already. So all holders must say that they have no more. A
//                member that is linked with all knows that; else the first holder asks over detours
class tombstone_collection {
public:
    tombstone_collection(const engine_options& options, step_context& step, const own_ids& ids,
                         history& history, local_changes& changes, const membership& membership,
                         const peers& peers, detours& detours, expiry& expiry);

    void tick();
    [[nodiscard]] instant due() const;

private:
    using place = std::vector<std::string>;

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
    unsigned askings_ = 0; // since all tombstones were gone
};

} // namespace weft
