#pragma once
#include "base/env.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/pending.hpp"
#include "replica/types/subscription.hpp"

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <optional>

namespace weft {

class core;
class driver;
class pending_work;

// Owns those who wait for, or have subscribed to, the pending work of all areas or the progress of peers in
// them. Decides when pending_work is asked again: soon after each step, but with at most a tenth of the
// loop's time.
class pending_watch : public std::enable_shared_from_this<pending_watch> {
public:
    // Both outlive `stop`.
    pending_watch(pending_work& work, driver& common) : work_(work), common_(common) {}

    // From any thread. The callbacks are called on the loop, and must not block.
    [[nodiscard]] subscription_id subscribe(pending_callback callback);
    [[nodiscard]] subscription_id subscribe_progress(core& common, progress_callback callback);
    void unsubscribe(subscription_id id);

    // The rest is for the loop. With `until`, the answer waits until all is uploaded.
    using answer = std::function<void(result<pending_status>)>;
    void ask(std::optional<instant> until, answer done);
    // A core has made a step.
    void on_news(bool has_changes) {
        changes_ += has_changes ? 1 : 0;
        if (is_watched_.load(std::memory_order_relaxed)) look_at(rested_at_);
    }
    void stop();

private:
    struct subscriber {
        pending_callback callback;
        std::optional<pending_status> told = {};
    };
    struct progress_subscriber {
        progress_callback callback;
        // By peer: how it stood, and `changes_` then.
        std::map<std::string, std::pair<peer_progress, std::uint64_t>> seen = {};
    };
    struct question {
        std::optional<instant> until;
        answer done;
    };

    void look_at(instant when);
    void look();
    void tell(const pending_status& now, std::vector<std::function<void()>>& calls);
    void tell(const peer_progress& now, std::vector<std::function<void()>>& calls);

    pending_work& work_;
    driver& common_;
    std::list<question> questions_;
    std::unique_ptr<timer> timer_;
    instant due_ = instant::never();
    instant rested_at_;
    std::uint64_t changes_ = 0;
    bool is_stopped_ = false;
    std::atomic<bool> is_watched_ = false;
    subscription_table<subscriber> subscribers_{first_subscription::of_pending};
    subscription_table<progress_subscriber> of_progress_{first_subscription::of_progress};
};

} // namespace weft
