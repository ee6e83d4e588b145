#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/member_reach.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/options.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns the claim under way of rights on bounded counters that belong to earlier ids of this replica, or to
// members that are gone.
//
// A claim must not take rights that another member spends, nor overlook what was spent. So it closes all
// links, and the Hellos of the new links name the claimed ids. The claim takes effect once every member has
// read that Hello and sent its Interest. By then each member has said whose rights it spends, and which
// changes of the claimed ids it has.
// Of two concurrent claims at most one succeeds: each would need the other member's Interest from before that
// member began its own claim.
//
// A member that any other one is linked with is not gone. That is checked before the links are closed, and
// again in the end, with the answers of all members.
class rights_claims {
public:
    rights_claims(const replica_options& options, step_context& step, own_ids& ids,
                  const durability& durability, history& history, const initial_sync& initial_sync,
                  local_changes& changes, membership& membership, member_reach& reach,
                  const peers& peers, const sessions& sessions, session_teardown& session_teardown);

    // Claims the rights of all ids that this member had before, and of the members that are `gone` for good;
    // see replica::claim_rights. Calls back, through an effect.
    void claim(std::vector<std::string> gone, instant deadline,
               std::function<void(result<void>)> callback);
    [[nodiscard]] bool in_progress() const { return claim_.has_value(); }
    // The ids whose rights are being claimed.
    [[nodiscard]] std::vector<replica_id> claimed_ids() const;
    // Makes this replica known to all members once it was sent rights.
    void answer_sent_rights();
    void tick();
    [[nodiscard]] instant due() const {
        if (!claim_) return instant::never();
        return claim_->announced ? claim_->deadline
                                 : std::min(claim_->deadline, claim_->refuses_at);
    }
    void cancel(const error& why);

private:
    struct rights_claim {
        std::vector<std::string> gone; // members that the operator calls lost for good
        std::set<replica_id> ids;      // their rights are claimed
        bool announced = false;        // all links were closed, so that new ones tell of the claim
        instant deadline;
        instant refuses_at =
            instant::never();       // if a member that is called gone is still reached then
        std::uint64_t question = 0; // to all members about their links; 0: not asked yet
        std::function<void(result<void>)> callback;

        [[nodiscard]] bool is_gone(std::string_view member) const {
            return std::find(gone.begin(), gone.end(), member) != gone.end();
        }
    };

    [[nodiscard]] result<void> check_gone(std::span<const std::string> gone) const;
    [[nodiscard]] result<void> check_unreached() const;
    [[nodiscard]] bool awaits_withdrawals();
    [[nodiscard]] bool awaits_answers();
    [[nodiscard]] result<void> announce_claim();
    [[nodiscard]] std::string_view holder_of(replica_id which) const;
    [[nodiscard]] std::string claim_waits_for();
    [[nodiscard]] result<void> check_spent() const;
    [[nodiscard]] bool drop_ids_that_never_wrote();

    const replica_options& options_;
    step_context& step_;
    own_ids& ids_;
    const durability& durability_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;
    membership& membership_;
    member_reach& reach_;
    const peers& peers_;
    const sessions& sessions_;
    session_teardown& teardown_;

    std::optional<rights_claim> claim_;
};

} // namespace weft
