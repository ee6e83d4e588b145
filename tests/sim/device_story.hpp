#pragma once
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/device_text.hpp"
#include "tests/sim/lying_device.hpp"
#include "tests/sim/story.hpp"

namespace weft::sim {

// The members "hub" and "other". Both serve devices.
struct device_story : story {
    explicit device_story(const std::function<void(replica_options&)>& adjust = {})
        : hub(add("hub", {"other"})), other(add("other", {"hub"})) {
        for (host* one : {&hub, &other}) {
            one->options().listen_devices = {"sim:" + one->name() + "-door"};
            if (adjust) adjust(one->options());
            start(*one);
        }
        wait_until(
            [this] { return !hub->status()->awaits_state && !other->status()->awaits_state; });
        run_ms(2'000);
    }

    std::string invite(const std::string& name, device_settings allowed,
                       std::vector<std::string> addresses = {}) {
        auto added = hub->add_device(name, std::move(allowed), std::move(addresses));
        BOOST_REQUIRE_MESSAGE(added.has_value(),
                              (added ? std::string() : to_string(added.error())));
        run_ms(100);
        return added->invitation;
    }
    // A machine for that device. It is not started.
    host& machine_for(const std::string& name, const std::string& invitation) {
        host& fresh = simulation::add({.name = name}, false);
        fresh.options().invitation = invitation;
        return fresh;
    }
    host& open_device(const std::string& name, device_grants grants,
                      std::vector<std::string> addresses = {}) {
        host& fresh = machine_for(name, invite(name, {std::move(grants)}, std::move(addresses)));
        start(fresh);
        return fresh;
    }
    void grant(const std::string& name, const device_grants& grants) {
        BOOST_REQUIRE(hub->change_device(name, [&](device_settings& to) { to.grants = grants; }));
    }

    // -1 where it cannot be read.
    static std::int64_t count_in(host& at, std::string_view area, std::string_view counter = "n") {
        return at->area(area).counter(counter).read().value_or(-1);
    }
    static void add_in(host& at, std::string_view area, std::int64_t by = 1) {
        auto done = at->area(area).counter("n").increment(by);
        BOOST_REQUIRE_MESSAGE(done.has_value(), (done ? std::string() : to_string(done.error())));
    }
    void expect_count(host& at, std::string_view area, std::int64_t count,
                      std::int64_t ms_max = 30'000) {
        wait_until([&] { return count_in(at, area) == count; }, ms_max);
    }
    [[nodiscard]] static replica_status status_in(host& at, std::string_view area) {
        return at->area(area).status().value();
    }
    [[nodiscard]] device_status listed(const std::string& name) {
        return hub->devices(name).value().front();
    }

    host& hub;
    host& other;
};

} // namespace weft::sim
