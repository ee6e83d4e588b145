#pragma once
#include "base/env.hpp"
#include "replica/afresh/comparison.hpp"
#include "replica/history/retention.hpp"
#include "replica/resets/heal_check.hpp"
#include "replica/resets/reset_kind.hpp"
#include "replica/storage/afresh_store.hpp"
#include "replica/types/reset.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace weft {

class core;
class driver;

// The members that a device has been linked with. Call it outside of its locks.
[[nodiscard]] std::set<std::string> members_met_by(driver& device);
// Those of the names that fork_message::writers can have.
[[nodiscard]] std::vector<std::string> as_writers(const std::set<std::string>& names);

// One attempt to replace a history by that of a linked member, the giver. Local writes go on all the while.
//
//   noting      reads the log, for the ends of its runs
//   asking      finds the fork points with the giver (fork_search)
//   sorting     reads the log again, and sets aside what the giver lacks. A dry run ends here
//   fetching    the giver's state comes. It may prove more, so the log is sorted once more. An attempt
//               by itself ends here if nothing has shown a fork
//   writing     that state is written beside our files
//   committing  in one step under the lock: the last runs are set aside, the files and the state are
//               replaced, and `passing` applies and writes again what was set aside
class fresh_start : public std::enable_shared_from_this<fresh_start> {
public:
    struct order {
        session_id link{};
        reset_options asked;
        reset_kind kind = reset_kind::ordered;
        std::uint64_t accepted_loss_ms = 0; // as in device_terms
    };
    // Gets what was set aside and its number, under the lock, right after the state was replaced.
    using passing = std::function<void(core&, std::uint64_t, set_aside, reset_summary&)>;
    // `engine` and `store` outlive it.
    fresh_start(driver& engine, afresh_store& store, order what, passing pass);

    // Does the next piece of work. With the outcome, the attempt is over.
    //
    //   dot_reused   an attempt by itself may not go on, and says why
    //   outdated     something would be lost, or the giver gives no state now
    //   link_lost, timed_out, disk_full   the attempt may be repeated
    [[nodiscard]] std::optional<result<reset_summary>> go_on();
    // Whether the next piece waits for something.
    [[nodiscard]] bool waits() const { return waits_; }
    void hear(const fork_message& answer);
    [[nodiscard]] const order& ordered() const { return order_; }
    [[nodiscard]] bool has_replaced() const { return replaced_; }
    // Why an attempt to heal has ended.
    [[nodiscard]] const std::optional<heal_refusal>& refusal() const { return refusal_; }
    // It ends as soon as it can, and replaces nothing.
    void cancel() { is_cancelled_ = true; }

private:
    enum class phase : std::uint8_t {
        noting,
        asking,
        sorting,
        fetching,
        writing,
        committing,
        over
    };

    [[nodiscard]] bool needs_proof() const {
        return rules_of(order_.kind).voids == reset_rules::voiding::unsent_fork;
    }
    [[nodiscard]] bool voids_all_lacked() const {
        return rules_of(order_.kind).voids == reset_rules::voiding::all_lacked;
    }
    [[nodiscard]] bool heals() const {
        return rules_of(order_.kind).loses == reset_rules::losing::by_heal_check;
    }
    void enter(phase next);
    void check_invariants() const;

    [[nodiscard]] result<void> step();
    [[nodiscard]] result<bool>
    read_log(const std::function<result<void>(const shared_bytes&)>& take);
    [[nodiscard]] result<void> wait_for_rules(const core& c);
    [[nodiscard]] result<void> note();
    [[nodiscard]] result<void> ask(core& c);
    void begin_sorting(core& c, version_vector giver_has);
    [[nodiscard]] result<void> sort();
    [[nodiscard]] result<void> decide(core& c);
    [[nodiscard]] result<void> obey(std::optional<heal_refusal> verdict);
    void count_void(const core& c);
    [[nodiscard]] std::optional<std::string> why_listed(const core& c, const old_change& old,
                                                        bool follows_listed) const;
    [[nodiscard]] result<void> fetch(core& c);
    [[nodiscard]] result<void> commit();
    [[nodiscard]] result<void> commit(core& c);
    [[nodiscard]] replica_identity next_identity(core& c);
    void replace(core& c, const replica_identity& who);

    driver& engine_;
    afresh_store& store_;
    order order_;
    passing pass_;
    instant begun_;

    phase phase_ = phase::noting;
    bool waits_ = false;
    bool replaced_ = false;
    bool is_cancelled_ = false;
    bool is_forked_ = false; // as the link has shown
    std::optional<heal_refusal> refusal_;
    std::optional<error> failed_;
    std::optional<error> fatal_;
    std::optional<log_hold> hold_;
    log_index next_{}; // of our log, to be read
    fork_search search_;
    std::set<std::string> met_;
    version_vector at_writers_;  // as in heal_findings
    std::uint32_t question_ = 0; // the number of the newest one
    std::optional<fork_message> answer_;
    bool knows_all_holders_ = false;  // as the newest answer says
    bool lacks_proof_ = false;        // nothing shows a fork yet: the giver's state decides
    std::optional<instant> asked_at_; // for an answer, or for the state
    std::optional<log_sorter> sorter_;
    std::optional<state_image> given_;
    bool takes_nothing_ = false; // the giver's area is empty, and no transfer has made `given_`
    std::optional<result<snapshot_info>> written_;
    reset_summary summary_;
};

} // namespace weft
