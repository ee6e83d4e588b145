// replica_options::ack: every write waits for a level.
#include "tests/recovery/temporary_directory.hpp"
#include "tests/replica/place.hpp"

#include <future>
#include <weft/weft.hpp>

BOOST_AUTO_TEST_SUITE(write_level)

namespace {

// With this policy a change reaches the disk only when somebody waits for it, or much later.
weft::replica_options lazy_options(weft::ack_level level) {
    return {.name = "a", .sync = weft::sync_policy::none, .close_ms_max = 0, .ack = level};
}

bool is_last_change_durable(weft::replica& of) {
    return of.status().value().durable.covers(of.last_commit().value().id());
}

} // namespace

BOOST_AUTO_TEST_CASE(each_kind_of_write_is_on_disk_when_it_returns) {
    const weft::temporary_directory place;
    auto r = weft::open_replica(place.path, lazy_options(weft::ack_level::disk())).value();
    r->counter("n").increment().value();
    BOOST_TEST(is_last_change_durable(*r));
    r->text("t").append("x").value();
    BOOST_TEST(is_last_change_durable(*r));
    r->transact([](weft::transaction& t) { return t.counter("n").increment(); }).value();
    BOOST_TEST(is_last_change_durable(*r));
    auto site = r->open_area("site").value();
    site->counter("n").increment().value();
    BOOST_TEST(is_last_change_durable(*site));
    r->transact({"site"}, [](weft::transaction& t) {
         (void)t.counter("n").increment();
         (void)t.area("site").counter("n").increment();
     }).value();
    BOOST_TEST((is_last_change_durable(*r) && is_last_change_durable(*site)));

    std::promise<bool> in_callback;
    r->subscribe_key("t", [&](const auto&) {
         in_callback.set_value(r->counter("n").increment() && is_last_change_durable(*r));
     }).value();
    r->text("t").append("y").value();
    BOOST_TEST(in_callback.get_future().get());
}

BOOST_AUTO_TEST_CASE(a_level_that_is_not_reached_is_an_error_and_the_change_stays) {
    const weft::temporary_directory place;
    weft::replica_options options = lazy_options(weft::ack_level::majority());
    options.peers = {"inproc:nobody"};
    options.ack_timeout_ms = 20;
    auto r = weft::open_replica(place.path, options).value();
    BOOST_TEST((r->counter("n").increment().error().code == weft::errc::timed_out));
    BOOST_TEST(r->counter("n").read().value() == 1);
}

BOOST_AUTO_TEST_SUITE_END()
