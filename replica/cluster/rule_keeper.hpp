#pragma once
#include "replica/cluster/member_registration.hpp"
#include "replica/links/sessions.hpp"
#include "replica/state/stored_rules.hpp"
#include "resolve/rule_codec.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Decides which conflict rules are in force at a member or a device, and stores rules in the cluster.
//
//   given    the rules of the application. They hold if nothing is stored, or if their revision is higher.
//            Then a member stores them. They always supply the functions
//   changed  given rules without a revision take the next one if nothing is stored, or if they replace the
//            former options of this directory, and those are stored. So a rollout takes effect once, and a
//            program that restarts with its old options follows. Empty options are no change, because tools
//            open directories without rules
//   stored   at a member the set in the state; on a device the one that members have told it
class rule_keeper {
public:
    rule_keeper(const engine_options& options, step_context& step, history& history,
                local_changes& changes, const member_registration& registration,
                const sessions& sessions);

    void start(rules given, former_options former);
    // A change of the options while the replica runs. Here empty rules count, too.
    void replace_given(rules given);
    [[nodiscard]] const former_options& former() const { return former_; }
    // On a device. A member's set counts at once if that member's cluster was restored later, or else if the
    // set ranks higher. A lower one counts when all linked members have stated it for a while, as after a
    // disk went back. So two members that are linked at once cannot make a device alternate.
    void hear(stored_rules told, std::uint64_t restored_ms);
    [[nodiscard]] std::uint64_t restored_ms() const { return restored_ms_; }

    // The rules that are to be adopted; nothing if those in force stay.
    [[nodiscard]] std::optional<rules> choose();
    // As these rules would be in force here if they were stored next.
    [[nodiscard]] result<rules> as_next(const rules& fresh) const;
    // In the open change: stores them under the next revision.
    [[nodiscard]] result<void> store_next(const rules& fresh);

    // Stores the given rules once this member may write. True if `choose` has news.
    [[nodiscard]] bool tick();
    [[nodiscard]] instant due() const;

    // Whether the application has given rules that differ from those in force.
    [[nodiscard]] bool overrides_given() const;
    [[nodiscard]] std::vector<std::string> warnings() const;
    // Grows whenever `choose` gives rules, or `former` changes.
    [[nodiscard]] std::uint64_t news() const { return news_; }
    void check_invariants() const;

private:
    [[nodiscard]] const rules& in_force() const { return options_.conflict_rules; }
    [[nodiscard]] result<void> write(const stored_rules& fresh);
    void give(rules given, bool counts);
    [[nodiscard]] bool may_store() const { return !options_.is_device() && !options_.read_only; }
    [[nodiscard]] bool is_unstored() const;
    void store_given();
    [[nodiscard]] bool follow_members();
    [[nodiscard]] bool follow_lower();
    void report(const rules& chosen);

    const engine_options& options_;
    step_context& step_;
    history& history_;
    local_changes& changes_;
    const member_registration& registration_;
    const sessions& sessions_;

    rules given_;
    former_options former_;
    bool chooses_revision_ = false; // `given_` came without one, and may be stored
    rule_functions functions_;
    stored_rules stored_;
    std::size_t rivals_ = 0;          // as in stored_rules_in
    std::uint64_t restored_ms_ = 0;   // of the member that told `stored_` to this device
    std::optional<error> unreadable_; // why `stored_` is not in force
    bool is_stale_ = false;           // `choose` has not seen what has changed
    bool has_new_functions_ = false;
    instant next_try_; // to store the given rules
    std::uint64_t news_ = 0;
    struct lower_set {
        stored_rules set;
        std::uint64_t restored_ms = 0;
        instant due = instant::never(); // while all linked members state it
    };
    std::optional<lower_set> lower_; // that a member has told this device
};

} // namespace weft
