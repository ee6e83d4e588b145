#include "replica/member/member_services.hpp"

#include "replica/core.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {

member_services::member_services(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk)
    : driver_(of), elector_(std::make_shared<elector>(of, std::move(votes), std::move(on_disk))) {}

area_set& member_services::areas() const { return *driver_.ties().all; }

void member_services::start_callbacks() {
    std::weak_ptr<driver> weak = driver_.weak_from_this();
    auto threw = [this, weak](const std::string& what) {
        if (auto alive = weak.lock()) report_thrown(what);
    };
    auto drained = [weak] {
        auto member = weak.lock();
        if (!member) return;
        member->post(woken{});
        if (!member->ties().all->in_use()) return;
        member->run().post([all = member->ties().all] { all->wake_areas(); });
    };
    driver_.calls().start({.threw = threw, .drained = drained});
}

void member_services::report_thrown(const std::string& what) {
    log_event thrown{severity::error, "callback.threw",
                     "a callback of the application threw an exception: " + what +
                         ". The replica goes on; the callback is not called again for that"};
    if (driver_.run().in_loop_thread()) return driver_.environment().events.on(thrown);
    driver_.run().post(
        [member = driver_.shared_from_this(), thrown] { member->environment().events.on(thrown); });
}

bool member_services::take(const received& frame) {
    auto& links = driver_.unlocked_core().links.sessions;
    if (const auto* vote = std::get_if<raft_message>(&frame.what)) {
        driver_.on_loop([&] { links.count_heard(frame.session, driver_.now()); });
        elector_->take(frame.session, *vote);
        return true;
    }
    if (const auto* carried = std::get_if<area_message>(&frame.what)) {
        driver_.on_loop([&] { links.count_came(frame.session, frame.frame_bytes, driver_.now()); });
        areas().links().on_frame(frame.session, *carried);
        return true;
    }
    return false;
}

void member_services::notify_elector() {
    if (std::exchange(notified_news_, member_news_) != member_news_) elector_->refresh_cluster();
}

void member_services::unsubscribe(subscription_id id) {
    elector_->subscribers().remove(id);
    areas().subscribers().remove(id);
    features_of(driver_).unsubscribe(id);
}

} // namespace weft
