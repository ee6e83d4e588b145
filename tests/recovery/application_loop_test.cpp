// What an application does with a replica that runs: its own loop, its peers, callbacks that go wrong.
#include "recovery/open_replica.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <thread>

namespace weft {
namespace {

// Tasks that this test's thread runs, as a game does once a frame.
class frame_loop {
public:
    void post(std::function<void()> task) {
        std::lock_guard hold(lock_);
        tasks_.push_back(std::move(task));
        came_.notify_one();
    }
    // Runs one; false if none comes for a minute.
    bool turn() {
        std::unique_lock hold(lock_);
        if (!came_.wait_for(hold, std::chrono::minutes(1), [this] { return !tasks_.empty(); }))
            return false;
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        hold.unlock();
        task();
        return true;
    }

private:
    std::mutex lock_;
    std::condition_variable came_;
    std::deque<std::function<void()>> tasks_;
};

struct scene : temporary_directory {
    durable_replica open(const std::string& name, replica_options options = {}) {
        options.name = name;
        auto opened = open_replica(path + "/" + name, options, [this](const log_event& event) {
            std::lock_guard hold(lock);
            events += event.what + " " + event.text + "\n";
        });
        if (!opened) throw std::runtime_error(to_string(opened.error()));
        return std::move(*opened);
    }
    bool told(const std::string& what) {
        std::lock_guard hold(lock);
        return events.find(what) != std::string::npos;
    }

    std::mutex lock;
    std::string events;
};

template <class Check>
bool soon(Check check) {
    for (int i = 0; i < 6'000; ++i) {
        if (check()) return true;
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return false;
}

BOOST_AUTO_TEST_SUITE(application_loop)

BOOST_AUTO_TEST_CASE(callbacks_run_where_the_application_wants) {
    scene here;
    frame_loop frames;
    replica_options options;
    options.callbacks = [&](std::function<void()> task) { frames.post(std::move(task)); };
    durable_replica a = here.open("a", options);
    auto own = std::this_thread::get_id();
    std::optional<subscription_id> id;
    int calls = 0;
    auto subscribed = a->subscribe_key("x", [&](const change_event&) {
        BOOST_TEST((std::this_thread::get_id() == own));
        if (++calls == 2) a->unsubscribe(*id); // inside of its own call
    });
    BOOST_REQUIRE(subscribed.has_value());
    id = *subscribed;
    bool durable = false;
    for (int i = 0; i < 3; ++i) {
        auto done = a->transact([](transaction& t) { (void)t.counter("x").increment(); });
        BOOST_REQUIRE(done.has_value());
        BOOST_TEST(done->wait().has_value(), "who waits needs no turn of the own loop");
        if (i == 2)
            done->when(ack_level::disk(), 30'000, [&](const result<void>& how) {
                BOOST_TEST((std::this_thread::get_id() == own));
                durable = how.has_value();
            });
    }
    while (!durable) BOOST_REQUIRE(frames.turn());
    BOOST_TEST(calls == 2);
}

BOOST_AUTO_TEST_CASE(what_a_callback_throws_is_reported_and_ends_nothing) {
    scene here;
    durable_replica a = here.open("a");
    std::atomic<int> calls = 0;
    auto subscribed = a->subscribe_prefix("", [&](const change_event&) {
        ++calls;
        throw std::runtime_error("no such sprocket");
    });
    BOOST_REQUIRE(subscribed.has_value());
    for (int i = 0; i < 2; ++i) {
        auto done = a->transact([](transaction& t) { (void)t.counter("x").increment(); });
        BOOST_REQUIRE(done.has_value());
        done->when(ack_level::disk(), 30'000, [](const result<void>&) { throw 7; });
        BOOST_TEST(done->wait().has_value());
    }
    BOOST_TEST(soon([&] { return calls == 2; }));
    BOOST_TEST(soon([&] { return here.told("callback.threw a callback of the application"); }));
    BOOST_TEST(here.told("no such sprocket"));
    BOOST_TEST(soon([&] { return here.told("something that is no std::exception"); }));
}

BOOST_AUTO_TEST_CASE(a_replica_may_be_destroyed_in_its_own_callback) {
    scene here;
    std::optional<durable_replica> a = here.open("a");
    std::atomic<bool> destroyed = false;
    std::promise<void> written; // the call that causes the callback is over
    auto subscribed = (*a)->subscribe_prefix("", [&](const change_event&) {
        written.get_future().wait();
        a.reset();
        destroyed = true;
    });
    BOOST_REQUIRE(subscribed.has_value());
    BOOST_REQUIRE((*a)->counter("x").increment().has_value());
    written.set_value();
    BOOST_TEST(soon([&] { return destroyed.load(); }));
    // The close follows the callback, and then the directory is free.
    std::optional<durable_replica> again;
    BOOST_TEST(soon([&] {
        try {
            again = here.open("a");
        } catch (const std::runtime_error&) {
            return false;
        }
        return true;
    }));
    BOOST_TEST(*(*again)->counter("x").read() == 1);
}

BOOST_AUTO_TEST_CASE(peers_come_and_go_and_can_be_waited_for) {
    scene here;
    replica_options listens;
    listens.listen = {"tcp://127.0.0.1:0"};
    listens.trust_local_users = is_windows; // Wine cannot tell who connects
    durable_replica a = here.open("a", listens);
    durable_replica b = here.open("b");
    std::string url = a->listening().front();
    for (int i = 0; i < 100; ++i) BOOST_REQUIRE(a->counter("x").increment());
    BOOST_TEST(!b->add_peer("smoke://hill"));
    std::atomic<int> has_all = 0;
    auto told =
        b->on_peer_progress([&](const peer_progress& now) { has_all += now.has_all ? 1 : 0; });
    BOOST_REQUIRE(told.has_value());
    BOOST_REQUIRE(b->add_peer(url).has_value());
    auto here_too = b->wait_for_peer(url, peer_wait::until_it_gave_all);
    BOOST_REQUIRE_MESSAGE(here_too.has_value(), (here_too ? "" : to_string(here_too.error())));
    BOOST_TEST(*b->counter("x").read() == 100);
    BOOST_REQUIRE(b->counter("y").increment());
    BOOST_REQUIRE(b->wait_for_peer("a", peer_wait::until_it_has_all).has_value());
    BOOST_TEST(*a->counter("y").read() == 1);
    BOOST_TEST(soon([&] { return has_all > 0; }));

    BOOST_REQUIRE(b->remove_peer("a").has_value());
    BOOST_TEST(soon([&] { return !b->known_to("a"); }));
    auto gone = b->wait_for_peer("a", peer_wait::until_it_has_all, 100);
    BOOST_REQUIRE(!gone);
    BOOST_TEST(to_string(gone.error().code) == "not_found");
    BOOST_REQUIRE(b->counter("y").increment());
    BOOST_TEST(*a->counter("y").read() == 1);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
