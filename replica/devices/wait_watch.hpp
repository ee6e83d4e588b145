#pragma once
#include "base/env.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/devices.hpp"
#include "replica/types/subscription.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace weft {

class driver;

// Owns the subscriptions of replica::on_waiting, and what each was told last. Whether a change waits depends
// on links, grants and confirmations, so it looks once a second while anybody has subscribed.
class wait_watch : public std::enable_shared_from_this<wait_watch> {
public:
    // `common` outlives `stop`.
    wait_watch(driver& common, std::function<std::vector<device_wait>()> waits_now)
        : common_(common), waits_now_(std::move(waits_now)) {}

    // From any thread.
    [[nodiscard]] subscription_id subscribe(waiting_callback callback);
    void unsubscribe(subscription_id id) { all_.remove(id); }
    void look_soon();

    // Loop thread only.
    void stop();

private:
    struct subscriber {
        waiting_callback callback;
        std::vector<device_wait> told = {};
    };
    void look();

    driver& common_;
    std::function<std::vector<device_wait>()> waits_now_;
    std::unique_ptr<timer> timer_;
    bool is_stopped_ = false;
    subscription_table<subscriber> all_{first_subscription::of_waits};
};

} // namespace weft
