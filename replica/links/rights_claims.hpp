#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/holder_poll.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// Owns the claim under way of rights on bounded counters that belong to earlier ids of this replica, or to
// members that are gone.
//
// A claim must not take rights that another member spends, nor overlook what was spent. So it closes all
// links, and the Hellos of the new links name the claimed ids. The claim takes effect once every member has
// read that Hello and sent its Interest. By then each member has said whose rights it spends, and which
// changes of the claimed ids it has. A member without a link does all that over a detour.
// Of two concurrent claims at most one succeeds: each would need the other member's Interest from before that
// member began its own claim. Without a list of members, a later claim knows of this member only by its
// changes. So the claim also waits until all who have answered have one of them on their disks.
//
// A member that others are linked with is not gone. Only the common area can find that out, so the caller
// provides the check. It runs when the claim begins, to refuse early, and again once all have answered.
class rights_claims {
public:
    rights_claims(const engine_options& options, step_context& step, own_ids& ids,
                  const durability& durability, history& history, const initial_sync& initial_sync,
                  local_changes& changes, membership& membership, const peers& peers,
                  const sessions& sessions, detours& detours, expiry& expiry,
                  session_teardown& session_teardown);

    // Begins a check that the members are gone. Its result is to go to on_absence, with that number.
    using absence_check = std::function<void(std::uint64_t number)>;
    // Claims the rights of all ids that this member had before, and of the members that are `gone` for good;
    // see replica::claim_rights. Calls back, through an effect.
    void claim(std::vector<std::string> gone, instant deadline,
               std::function<void(result<void>)> callback, absence_check check_absence = {});
    void on_absence(std::uint64_t number, result<void> outcome);
    [[nodiscard]] bool in_progress() const { return claim_.has_value(); }
    // The ids whose rights are being claimed.
    [[nodiscard]] std::vector<replica_id> claimed_ids() const;
    // Writes this replica's id into the history, if others need it for a claim or a transfer.
    void announce_id();
    void tick();
    [[nodiscard]] instant due() const {
        return claim_ ? std::min(claim_->deadline, claim_->relinked_at) : instant::never();
    }
    void cancel(const error& why);

private:
    struct rights_claim {
        std::vector<std::string> gone; // members that the operator calls lost for good
        std::set<replica_id> ids;      // their rights are claimed
        bool announced = false;        // all links were closed, so that new ones tell of the claim
        instant deadline;
        std::function<void(result<void>)> callback;
        absence_check check_absence;   // empty if nobody is called gone
        std::uint64_t first_check = 0; // checks below it are of earlier claims
        std::uint64_t final_check = 0; // 0 while members have yet to answer
        bool is_absence_known = false;
        std::optional<error> refused;
        std::optional<holder_poll> poll; // once it is announced
        // When the links that the claim has closed should be back; `never` once that has passed.
        instant relinked_at = instant::never();

        [[nodiscard]] bool is_gone(std::string_view member) const {
            return std::find(gone.begin(), gone.end(), member) != gone.end();
        }
    };

    [[nodiscard]] result<void> check_gone(std::span<const std::string> gone) const;
    std::uint64_t begin_check();
    [[nodiscard]] bool awaits_final_check(bool have_all_answered);
    [[nodiscard]] result<void> announce_claim();
    [[nodiscard]] std::string_view holder_of(replica_id which) const;
    [[nodiscard]] std::vector<std::string> silent_members();
    [[nodiscard]] std::string claim_waits_for();
    [[nodiscard]] result<void> check_spent() const;
    [[nodiscard]] bool drop_ids_that_never_wrote();
    [[nodiscard]] std::string unknown_claimer();
    [[nodiscard]] bool has_written() const { return !history_.known_of(options_.name).empty(); }
    [[nodiscard]] bool was_sent_rights();
    [[nodiscard]] bool is_misnamed();
    [[nodiscard]] result<void> write_id();

    const engine_options& options_;
    step_context& step_;
    own_ids& ids_;
    const durability& durability_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;
    membership& membership_;
    const peers& peers_;
    const sessions& sessions_;
    detours& detours_;
    expiry& expiry_; // knows the holders also where there is no list of members
    session_teardown& teardown_;

    std::optional<rights_claim> claim_;
    std::uint64_t checks_ = 0;

    replica_id announced_{}; // by this process
    bool has_counters_ = false;
    // What `is_misnamed` has seen last: the own id, the number of ids, and whether there is a list.
    std::tuple<replica_id, std::size_t, bool> judged_;
    bool is_unknown_ = false; // the history does not tell others this replica's id
};

} // namespace weft
