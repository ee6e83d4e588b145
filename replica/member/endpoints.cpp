#include "replica/member/endpoints.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

result<void> endpoints::listen(driver& common) {
    const replica_options& options = common.options();
    for (const auto* urls : {&options.peers, &options.join}) {
        for (const std::string& url : *urls) {
            if (auto known = transports_.check(url); !known) return known;
        }
    }
    if (!options.advertise.empty()) {
        if (auto good = options.check_public(options.advertise); !good) return good;
        if (auto good = transports_.check(options.advertise); !good) return good;
    }
    for (const std::string& url : options.listen) {
        auto made =
            transports_.listen(url, [weak = common.weak_from_this()](std::unique_ptr<link> fresh) {
                auto self = weak.lock();
                if (self && !self->has_stopped())
                    self->links().adopt(std::move(fresh), std::nullopt);
            });
        if (!made) return fail(made.error());
        listening_.push_back((*made)->url());
        listeners_.push_back(std::move(*made));
    }
    std::vector<std::string> reached = listening_;
    std::erase_if(reached, [&](const std::string& url) { return !options.check_public(url); });
    common.on_loop([&] {
        common.unlocked_core().links.addresses.is_reached_at({options.advertise, reached});
    });
    return {};
}

void endpoints::connect(driver& common, const dial& what) {
    constexpr std::uint32_t dial_timeout_ms = 5'000;
    auto allowed = common.options().check_public(what.url);
    if (!allowed &&
        !common.on_loop([&] { return common.unlocked_core().links.peers.was_given(what.url); }))
        return common.post(dial_failed{what.peer, allowed.error()});
    transports_.dial(
        what.url, dial_timeout_ms,
        [weak = common.weak_from_this(), peer = what.peer](result<std::unique_ptr<link>> made) {
            auto self = weak.lock();
            if (!self || self->has_stopped()) return;
            if (made) {
                self->links().adopt(std::move(*made), peer);
            } else {
                self->happened(dial_failed{peer, made.error()});
            }
        });
}

} // namespace weft
