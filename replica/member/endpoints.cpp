#include "replica/member/endpoints.hpp"

#include "replica/core.hpp"
#include "replica/member/address_race.hpp"
#include "replica/runtime/driver.hpp"
#include "transport/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

result<void> check_further_addresses(const engine_options& options,
                                     const transport_registry& transports) {
    auto refuse = [](const std::string& why) {
        return fail(errc::invalid_argument, "--advertise-also " + why);
    };
    if (options.advertise_also.size() > limits::further_addresses_max)
        return refuse("has " + std::to_string(options.advertise_also.size()) +
                      " addresses; the limit is " + std::to_string(limits::further_addresses_max));
    for (const std::string& url : options.advertise_also) {
        if (url.size() > limits::url_bytes_max || url.find('\n') != url.npos)
            return refuse("takes a URL of one line, and at most " +
                          std::to_string(limits::url_bytes_max) + " bytes");
        if (is_wildcard_url(url))
            return refuse(url + ": nobody can dial all addresses of a machine; name one of them");
        if (auto good = options.check_public(url); !good) return refuse(good.error().detail);
        if (auto good = transports.check(url); !good) return refuse(good.error().detail);
    }
    return {};
}

} // namespace

result<void> endpoints::listen(driver& common) {
    const engine_options& options = common.options();
    for (const auto* urls : {&options.peers, &options.join}) {
        for (const std::string& url : *urls) {
            if (auto known = transports_.check(url); !known) return known;
        }
    }
    if (!options.advertise.empty()) {
        if (auto good = options.check_public(options.advertise); !good) return good;
        if (auto good = transports_.check(options.advertise); !good) return good;
    }
    if (auto good = check_further_addresses(options, transports_); !good) return good;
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
        common.unlocked_core().links.addresses.is_reached_at(
            {options.advertise, reached, options.advertise_also});
    });
    return {};
}

void endpoints::connect(driver& common, const dial& what) {
    constexpr std::uint32_t dial_timeout_ms = 5'000;
    std::vector<std::string> urls = what.also;
    urls.insert(urls.begin(), what.url);
    const bool lacks_scheme = std::ranges::none_of(
        urls, [this](const std::string& url) { return transports_.knows(url); });
    std::optional<error> refusal;
    std::erase_if(urls, [&](const std::string& url) {
        auto usable = common.options().check_public(url);
        if (!usable &&
            common.on_loop([&] { return common.unlocked_core().links.peers.was_given(url); }))
            usable = {};
        // The dial of a single address says itself what is wrong with it.
        if (usable && !what.also.empty()) usable = transports_.check(url);
        if (!usable && (!refusal || transports_.knows(url))) refusal = usable.error();
        return !usable;
    });
    if (refusal && urls.empty()) return common.post(dial_failed{what.peer, *refusal, lacks_scheme});

    auto done = [weak = common.weak_from_this(), peer = what.peer,
                 lacks_scheme](result<std::unique_ptr<link>> made) {
        auto self = weak.lock();
        if (!self || self->has_stopped()) return;
        if (made) {
            self->links().adopt(std::move(*made), peer);
        } else {
            self->happened(dial_failed{peer, made.error(), lacks_scheme});
        }
    };
    if (urls.size() == 1) return transports_.dial(urls.front(), dial_timeout_ms, done);
    std::erase_if(races_, [](const auto& one) { return one->is_over(); });
    races_.push_back(std::make_shared<address_race>(common.environment(), transports_,
                                                    std::move(urls), dial_timeout_ms, done));
    races_.back()->start();
}

} // namespace weft
