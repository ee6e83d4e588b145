#pragma once
#include "replica/api/frozen_state.hpp"
#include "replica/step/followers.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class replica;

// Collects the keys with a prefix that changes of a replica touch, for the live results of find/. It begins
// with the first `take`. One thread at a time.
class touch_feed {
public:
    // A change matters if it touches one of `fields`: see touched_keys.
    touch_feed(std::string prefix, std::vector<std::string> fields)
        : prefix_(std::move(prefix)), fields_(std::move(fields)) {}

    // The keys that were touched since the previous call. With `frozen`, it also freezes the replica's state
    // under the same lock, so that no change falls between the two.
    [[nodiscard]] result<touched_keys> take(replica& of,
                                            std::optional<frozen_state>* frozen = nullptr);

    // Whether the replica had its first state at the last `take`.
    [[nodiscard]] bool is_complete() const { return is_complete_; }

    // Freezes what is here, also before the first state, and says whether that has come.
    [[nodiscard]] static result<frozen_state> freeze(replica& of, bool& is_complete);
    // Reports that a query has run before the first state came.
    static void warn_of_first_state(replica& of, const std::string& prefix);
    // Reports the event `collection.unreadable`, but not often.
    static void warn(replica& of, const std::string& prefix, const unreadable_object& left_out);
    static void warn(replica& of, const std::optional<element_fragment>& left_out);
    // Reports the event `tree.unreadable`, but not often.
    static void warn_of_tree(replica& of, const std::string& prefix, const error& why);
    // Whether this thread is inside a transaction or a read of that replica, or of any area.
    [[nodiscard]] static bool is_inside_call(replica& of);
    // Inside a subscriber's callback: whether its subscription, or all events of the replica, have ended.
    [[nodiscard]] static bool has_subscription_ended(replica& of);

private:
    std::string prefix_;
    std::vector<std::string> fields_;
    std::shared_ptr<touched_keys> touched_;
    bool is_complete_ = true;
};

} // namespace weft
