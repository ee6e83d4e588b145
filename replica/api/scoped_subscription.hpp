#pragma once
#include "base/result.hpp"
#include "replica/types/subscription.hpp"

#include <memory>

namespace weft {

class call_gate;
class driver;
class replica;

// A subscription that ends with this object: keep it beside what its callback uses.
//
//   auto draw = [this](const weft::change_event&) { window.draw(); };
//   weft::scoped_subscription drawing(r, r.subscribe_key("x", draw));
//
// The constructor takes the result of any subscribe_... or on_... function of the replica. An error in that
// result is thrown, as by result::value(). The subscription ends as by replica::unsubscribe, and the callback
// is not called afterwards. The replica may be closed or destroyed first. Each object belongs to one thread
// at a time.
class [[nodiscard]] scoped_subscription {
public:
    scoped_subscription() = default; // of nothing
    scoped_subscription(replica& of, subscription_id id);
    scoped_subscription(replica& of, result<subscription_id> made)
        : scoped_subscription(of, std::move(made).value()) {}
    scoped_subscription(scoped_subscription&& other) noexcept = default;
    scoped_subscription& operator=(scoped_subscription&& other) noexcept;
    ~scoped_subscription() { end(); }

    void end(); // now; a second call does nothing

private:
    std::weak_ptr<driver> driver_;
    std::shared_ptr<call_gate>
        calls_; // outlives the callback, so that `end` comes after its last call
    subscription_id id_{};
};

} // namespace weft
