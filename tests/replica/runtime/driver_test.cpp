// A driver runs with any host. This one has no member and no other areas.
#include "recovery/disk/audit_log.hpp"
#include "recovery/disk/mark_log.hpp"
#include "recovery/disk/snapshot.hpp"
#include "recovery/disk/transfer.hpp"
#include "replica/api/transaction.hpp"
#include "replica/core.hpp"
#include "replica/runtime/area_paging.hpp"
#include "replica/runtime/driver.hpp"
#include "simulator/disk.hpp"
#include "simulator/time.hpp"
#include "tests/recovery/test_loop.hpp"
#include "tests/replica/runtime/stub_stores.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::tests::driver_tests {
namespace {

using call_list = std::vector<std::string>;

// Notes the calls that do not come with each step.
struct stub_host final : driver_host {
    explicit stub_host(call_list& to) : calls(to) {}

    result<void> listen() override { return note("listen"); }
    void start() override { calls.emplace_back("start"); }
    bool take(const received& /*frame*/) override { return false; }
    void on_link_drained() override {}
    void in_step(const core& /*locked*/) override {}
    void after_step() override {}
    void after_effects() override {}
    void on_effect(effect& what) override {
        if (std::holds_alternative<append_log>(what)) calls.emplace_back("append");
    }
    result<void> before_runs() override { return may_append; }
    result<void> check_grant_to_write() const override { return {}; }
    std::uint64_t confirmed_bytes_max() const override { return UINT64_MAX; }
    void on_unreadable() override {}
    void hand_over(std::function<void()> then) override { then(); }
    void resign(bool /*cleanly*/) override {}
    bool before_close() override { return note("before_close") && std::exchange(may_close, true); }
    void after_close(result<void>& /*outcome*/) override { calls.emplace_back("after_close"); }
    void stop() override { calls.emplace_back("stop"); }
    void abandon(const std::optional<error>& why) override {
        if (why) calls.push_back("abandon: " + why->detail);
    }

    result<void> note(const char* call) {
        calls.emplace_back(call);
        return {};
    }

    call_list& calls;
    result<void> may_append;
    bool may_close = true;
};

struct lone_driver {
    test_loop loop;
    sim_directory directory{{}};
    sim_disk files{directory, loop, loop, [] { return 0; }};
    sim_random random{random_generator(1)};
    event_list events;
    call_list calls;
    stub_host* host = nullptr;
    std::shared_ptr<driver> engine;

    lone_driver() {
        env environment{loop, random, files, loop, events};
        const engine_options options{{.name = "a"}};
        auto decisions = std::make_unique<core>(options, 1);
        decisions->start({replica_id{10}, {}, {}}, {}, loop.now());
        auto stub = std::make_unique<stub_host>(calls);
        host = stub.get();
        engine = std::make_shared<driver>(
            std::move(decisions),
            driver_parts{.environment = environment,
                         .calls = std::make_shared<callbacks>(loop, options.callbacks),
                         .log = std::make_unique<log_of_names>(),
                         .snapshots = open_snapshots(files, loop).value(),
                         .transfers = open_transfers(files, loop, options.cluster).value(),
                         .audits = audit_log::open(environment, {}).value(),
                         .identities = std::make_unique<slow_identities>(),
                         .marks = open_marks(files, events, options.cluster, {}).value()},
            std::move(stub), nullptr, options);
        engine->start().value();
    }
    void write() {
        auto increment = [&](core& c) {
            return c.data.changes.make(loop.wall_ms(),
                                       [&] { return transaction(c).counter("n").increment(); });
        };
        engine->with_core(increment).value();
        engine->happened(woken{});
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(a_driver_with_a_stub_host, lone_driver)

BOOST_AUTO_TEST_CASE(it_logs_a_write_and_closes_once_its_host_lets_it) {
    write();
    BOOST_TEST((engine->log().end() == log_index{1}));
    host->may_close = false;
    BOOST_TEST((engine->close() && !engine->closed()));
    loop.run_until([this] { return engine->ended(); });
    BOOST_TEST(calls == (call_list{"listen", "start", "append", "before_close", "before_close",
                                   "stop", "after_close"}),
               boost::test_tools::per_element());
    BOOST_TEST((engine->takes_writes().error().code == errc::closed));
}

BOOST_AUTO_TEST_CASE(it_refuses_writes_while_its_area_is_released) {
    BOOST_TEST(engine->takes_writes().has_value());
    host->releasing = true;
    BOOST_TEST((engine->takes_writes().error().code == errc::not_held));
    engine->abandon();
}

BOOST_AUTO_TEST_CASE(it_stops_if_its_host_cannot_store_what_belongs_before_a_run) {
    host->may_append = fail(errc::io_failed, "no record");
    write();
    BOOST_TEST((engine->closed() && engine->log().end() == log_index{}));
    BOOST_TEST(calls.back() == "abandon: no record");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests::driver_tests
