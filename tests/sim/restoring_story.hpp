#pragma once
#include "tests/sim/archiving_office.hpp"

// For stories in which a device resets its area "a".
namespace weft::sim {

template <class Outcome, class Start>
result<Outcome> answer_in(story& s, Start begin) {
    std::optional<result<Outcome>> out;
    begin([&](result<Outcome> how) { out = std::move(how); });
    s.wait_until([&] { return out.has_value(); }, 200'000);
    return *out;
}

inline result<reset_summary> reset_in(story& s, host& at, const reset_options& how = {}) {
    return answer_in<reset_summary>(s, [&](auto done) { at->area("a").reset(how, done); });
}

inline std::vector<void_change> listed_in(story& s, host& at) {
    return must_be(answer_in<std::vector<void_change>>(
        s, [&](auto done) { at->area("a").void_changes(done); }));
}

inline std::uint64_t settle_in(story& s, host& at, void_action what) {
    return must_be(
        answer_in<std::uint64_t>(s, [&](auto done) { at->area("a").settle_void(what, {}, done); }));
}

// A hub that archives, and serves devices. Its restores find only what was there at `keep_backup`.
struct restoring_story : archiving_office {
    restoring_story() {
        must_be(hub.stop());
        hub.options().listen_devices = {"sim:hub-door"};
        start(hub);
        add_in(hub, "a", 100);
    }

    host& device(const std::string& name, std::vector<std::string> addresses = {}) {
        host& fresh = simulation::add({.name = name}, false);
        fresh.options().invitation =
            must_be(hub->add_device(name, {{.write = {"a", "later"}}}, std::move(addresses)))
                .invitation;
        start(fresh);
        wait_until([&] { return count_in(fresh, "a") >= 100; });
        return fresh;
    }
    void keep_backup() {
        run_ms(3'000);
        must_be(hub.stop());
        hub.options().archive = {};
        start(hub);
    }
    restore_report restore_hub(const restore_options& how) {
        hub.kill(true);
        hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
        restore_report out = must_be(restore_to(hub.directory(), how));
        hub.options().cluster = out.cluster;
        start(hub);
        return out;
    }
    void expect_wait(host& at, const std::string& area, std::string_view words) {
        wait_until(
            [&] {
                return std::ranges::any_of(
                    at->status()->device->waits, [&](const device_wait& one) {
                        return one.area == area && one.why.detail.find(words) != std::string::npos;
                    });
            },
            60'000);
    }
};

} // namespace weft::sim
