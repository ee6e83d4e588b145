#pragma once
#include "replica/state/change_codec.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/step/followers.hpp"
#include "replica/step/key_index.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/subscription.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the subscriptions to changes and to conflicts, and what waits to be told.
//
//   order    the effects of a turn, so the order of the log
//   states   a peer's state may change many keys at once, and a subscription may begin with all keys. Such
//            keys are told in slices with pauses, so that they do not pile up at a subscriber that passes
//            them on
//   late     the application may be slow. When too many events wait for it, only the keys of later events are
//            kept. Once few events wait, subscribers are told these keys as after a transfer, and the newest
//            event of each conflict
class subscribers {
public:
    // over_limit if there are too many.
    [[nodiscard]] result<subscription_id> add(subscription_filter filter, change_callback callback,
                                              start_with first = start_with::changes);
    [[nodiscard]] result<subscription_id> add(conflict_callback callback);
    // Both as in followers.
    [[nodiscard]] result<subscription_id> add(std::string prefix, std::function<void()> wake);
    [[nodiscard]] result<std::shared_ptr<touched_keys>> collect(std::string prefix,
                                                                std::vector<std::string> fields);
    [[nodiscard]] followers& following() { return following_; }
    [[nodiscard]] const followers& following() const { return following_; }
    void remove(subscription_id id);
    // Whether there is a subscriber to changes, or to conflicts. Without one, no event need be made.
    [[nodiscard]] bool of_changes() const { return !of_changes_.empty(); }
    [[nodiscard]] bool of_conflicts() const { return !of_conflicts_.empty(); }

    void set_rules_version(std::uint64_t version) { rules_version_ = version; } // for events
    void notify(step_context& step, const change_event& what);
    void notify(step_context& step, const conflict_event& what);
    // Tells a change of another replica. Gives the part of the event that describes its operations.
    object_changes notify(step_context& step, const change_view& change, const run_header& run,
                          const std::string& member);
    // Fills in object_change::now in the events of this step. Call at the end of the step, when everything is
    // applied.
    void read_now(const state_view& state);

    // These keys changed when the state of that member was joined with ours; without a list, all did.
    void add_state(std::string member, std::optional<std::vector<std::string>> keys);
    // A few are told at once, and so before the next write to them.
    void add_expired(step_context& step, std::vector<std::string> keys);
    void notify_states(step_context& step, const state_view& state);
    // When the next slice of them is due.
    [[nodiscard]] instant due() const;

    // Call at the start of a step: `bytes` of events wait for the application, and `most` are allowed.
    void count_waiting(std::size_t bytes, std::size_t most);
    // If events are held back until fewer bytes wait: that number of bytes. A step is due when it is reached.
    [[nodiscard]] std::optional<std::size_t> waits_for_drain() const;

private:
    [[nodiscard]] result<subscription_id> new_id();

    struct changed_state {
        std::string member;
        std::optional<std::vector<std::string>> keys;
        std::size_t next = 0; // of `keys`
        std::string after;    // without `keys`: the newest key that was told
        bool expired = false;
    };
    struct beginning { // of a subscription that begins with the state
        std::shared_ptr<const subscriber> callback;
        std::string after; // the newest key that was told
    };
    static void add_types(const state_view& state, std::string_view key,
                          std::vector<object_change>& to);
    // Adds the next keys of the state that `wanted` is about, and moves `after` to the last of them. True if
    // there are more.
    static bool add_next(const state_view& state, const subscription_filter& wanted,
                         std::string& after, std::vector<object_change>& to);
    void notify_initial_state(step_context& step, const state_view& state);
    [[nodiscard]] bool is_drained() const { return waiting_bytes_ <= waiting_most_ / drained_part; }
    void note_late_keys(step_context& step, const object_changes& objects);
    void notify_late_keys(step_context& step);
    void keep_only_removed_keys(step_context& step, const state_view& state);

    std::map<subscription_id, std::shared_ptr<const subscriber>> of_changes_;
    std::map<subscription_id, std::shared_ptr<const conflict_callback>> of_conflicts_;
    key_index<subscription_id> by_key_;    // of `of_changes_`
    std::vector<subscription_id> wanting_; // during `notify`
    followers following_;
    std::uint64_t next_id_ = first_subscription::of_changes;
    std::vector<object_changes> events_without_now_; // events that are told with this step
    std::deque<changed_state> changed_states_;
    std::deque<beginning> beginnings_;
    instant next_notification_;
    std::uint64_t rules_version_ = 0;

    static constexpr std::size_t drained_part = 16;
    std::size_t waiting_bytes_ = 0; // of events that wait for the application
    std::size_t waiting_most_ = SIZE_MAX;
    bool late_ = false; // too many events waited: the members below are kept in place of later ones
    std::set<std::string, std::less<>> late_keys_;
    std::size_t late_key_bytes_ = 0;
    bool late_all_ = false; // every key that is there may have changed, beside late_keys_
    std::map<std::vector<std::string>, conflict_event> late_conflicts_;
};

} // namespace weft
