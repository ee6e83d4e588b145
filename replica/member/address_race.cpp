#include "replica/member/address_race.hpp"

#include "base/check.hpp"
#include "transport/limits.hpp"

#include <utility>

namespace weft {

address_race::address_race(const env& environment, transport_registry& transports,
                           std::vector<std::string> urls, std::uint32_t timeout_ms,
                           dial_handler done)
    : time_(environment.time), transports_(transports), urls_(std::move(urls)),
      timeout_ms_(timeout_ms), done_(std::move(done)),
      next_(environment.run.make_timer([this] { dial_next(); })) {}

void address_race::dial_next() {
    const std::size_t which = failures_.size();
    WEFT_CHECK(done_ && which < urls_.size());
    // Plain text needs fewer round trips, and so would beat TLS. The next failure leads here again.
    for (std::size_t earlier = 0; earlier < which && !has_tls(urls_[which]); ++earlier) {
        if (!failures_[earlier] && has_tls(urls_[earlier])) return;
    }
    failures_.emplace_back();
    next_->cancel();
    if (failures_.size() < urls_.size()) next_->set(time_.now().after_ms(limits::next_address_ms));
    transports_.dial(urls_[which], timeout_ms_,
                     [weak = weak_from_this(), which](result<std::unique_ptr<link>> made) {
                         if (const auto self = weak.lock()) self->on_dialed(which, std::move(made));
                     });
}

void address_race::on_dialed(std::size_t which, result<std::unique_ptr<link>> made) {
    if (is_over()) return;
    if (made) return finish(std::move(made));
    WEFT_CHECK(!failures_[which]);
    failures_[which] = made.error();
    if (failures_.size() < urls_.size()) return dial_next();
    error all{errc::unreachable, ""};
    for (const std::optional<error>& one : failures_) {
        if (!one) return;
        // A refused login must slow down the next dial, or the account may be locked.
        if (one->code == errc::unauthenticated) all.code = one->code;
        all.detail += (all.detail.empty() ? "" : "; ") + one->detail;
    }
    finish(fail(all));
}

void address_race::finish(result<std::unique_ptr<link>> outcome) {
    next_->cancel();
    std::exchange(done_, nullptr)(std::move(outcome));
}

} // namespace weft
