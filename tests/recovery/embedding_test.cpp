// What a replica does to the process that it lives in, and what it bears from it.
#include "recovery/open_replica.hpp"
#include "tests/forked.hpp"
#include "tests/recovery/temporary_directory.hpp"
#include "tests/sanitized.hpp"

#include <boost/test/unit_test.hpp>

#include <array>
#include <charconv>
#include <chrono>
#include <fcntl.h>
#include <memory>
#include <optional>
#include <set>
#include <sys/resource.h>
#include <thread>
#include <vector>
#if WEFT_ADDRESS_SANITIZER
#include "base/system/machine.hpp"

#include <sanitizer/lsan_interface.h>
#endif

namespace weft {
namespace {

using tests::holds_in_child;

struct application : temporary_directory {
    [[nodiscard]] durable_replica open(const std::string& name,
                                       std::vector<std::string> listen = {},
                                       std::vector<std::string> peers = {}) const {
        auto opened = open_replica(path + "/" + name,
                                   {.name = name,
                                    .listen = std::move(listen),
                                    .peers = std::move(peers),
                                    .trust_local_users = is_windows},
                                   [](const log_event&) {});
        if (!opened) throw std::runtime_error(to_string(opened.error()));
        return std::move(*opened);
    }
    [[nodiscard]] std::string socket() const { return path + "/socket"; }
};

std::set<int> open_files() {
    std::set<int> out;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
        std::string name = entry.path().filename().string();
        int number = -1;
        std::from_chars(name.data(), name.data() + name.size(), number);
        if (::fcntl(number, F_GETFD) >= 0) out.insert(number); // not the one of this listing
    }
    return out;
}

template <class T>
bool names_the_fork(const result<T>& outcome) {
    return !outcome && outcome.error().code == errc::closed &&
           outcome.error().detail.find("fork()") != std::string::npos;
}

// Everything that an application can ask.
bool every_call_names_the_fork(replica& r) {
    auto write = [](transaction& t) { (void)t.counter("x").increment(); };
    return names_the_fork(r.transact(write)) && names_the_fork(r.counter("x").increment()) &&
           names_the_fork(r.counter("x").read()) && names_the_fork(r.keys()) &&
           names_the_fork(r.status()) && names_the_fork(r.conflicts()) &&
           names_the_fork(r.check(ack_level::disk())) && names_the_fork(r.audit({})) &&
           names_the_fork(r.subscribe_key("x", [](const change_event&) {})) &&
           names_the_fork(r.snapshot()) && names_the_fork(r.verify()) &&
           names_the_fork(r.pause_peer("b")) && names_the_fork(r.close());
}

BOOST_AUTO_TEST_SUITE(embedding_test)

BOOST_AUTO_TEST_CASE(no_descriptor_of_a_replica_is_a_standard_stream_or_passed_on) {
    application app;
    BOOST_TEST(holds_in_child([&] {
        for (int stream = 0; stream <= 2; ++stream) ::close(stream);
        std::set<int> before = open_files();
        durable_replica a = app.open("a", {"tcp://localhost:0", "unix:" + app.socket()});
        durable_replica b = app.open("b", {}, {a->listening().front(), "unix:" + app.socket()});
        auto done = b->transact([](transaction& t) { (void)t.counter("x").increment(); });
        if (!done || !done->wait(ack_level::replicated(2))) return false;
        if (!a->snapshot()) return false;
        for (int number : open_files()) {
            bool ours = !before.contains(number);
            if (ours && (number <= 2 || (::fcntl(number, F_GETFD) & FD_CLOEXEC) == 0)) return false;
        }
        return true;
    }));
}

BOOST_AUTO_TEST_CASE(a_forked_child_reads_the_packed_keys_of_a_frozen_state) {
    application app;
    auto open = [&](std::uint64_t cache_bytes) {
        return open_replica(app.path + "/a", {.name = "a", .cache_bytes = cache_bytes},
                            [](const log_event&) {})
            .value();
    };
    for (int number = 0; number < 5; ++number)
        open(unlimited_cache)
            ->map(std::string(100, 'k') + std::to_string(number))
            .put("n", number)
            .value();
    const frozen_state frozen = open(0)->freeze().value();
    BOOST_TEST(frozen.view().objects.is_paged());
    BOOST_TEST(holds_in_child([&] {
        int sum = 0;
        for (const frozen_object one : frozen.objects()) sum += one.field<int>("n").value();
        return sum == 10;
    }));
}

BOOST_AUTO_TEST_CASE(in_a_forked_child_every_call_fails_and_the_parent_goes_on) {
    application app;
    std::optional<durable_replica> a = app.open("a", {"unix:" + app.socket()});
    BOOST_TEST(holds_in_child([&] {
        bool said = every_call_names_the_fork(**a);
        a.reset();
        return said;
    }));
    BOOST_TEST(std::filesystem::is_socket(app.socket()));
    auto done = (*a)->transact([](transaction& t) { (void)t.counter("x").increment(); });
    BOOST_REQUIRE(done.has_value());
    BOOST_TEST(done->wait().has_value());
    auto again = open_replica(app.path + "/a", {.name = "a"});
    BOOST_REQUIRE(!again);
    BOOST_TEST(to_string(again.error().code) == "locked");
}

BOOST_AUTO_TEST_CASE(a_listener_without_a_login_needs_loopback_or_the_option) {
    const application app;
    for (const char* url : {"tcp://0.0.0.0:0", "ws://[::]:0"}) {
        const auto refused = open_replica(app.path + "/a", {.name = "a", .listen = {url}});
        BOOST_REQUIRE(!refused);
        BOOST_TEST(refused.error().detail.find("`insecure_listen`") != std::string::npos);
        BOOST_TEST(!std::filesystem::exists(app.path + "/a"));
    }
    replica_options asked{.name = "a", .listen = {"tcp://0.0.0.0:0"}};
    asked.insecure_listen = true;
    BOOST_TEST(open_replica(app.path + "/a", asked).has_value());
}

BOOST_AUTO_TEST_CASE(a_fork_inside_a_transaction_commits_in_the_parent_alone) {
    application app;
    durable_replica a = app.open("a");
    pid_t parent = ::getpid();
    int status = -1;
    pid_t forked = 0;
    auto both = a->transact([&](transaction& t) {
        forked = ::fork();
        (void)t.counter("x").increment();
    });
    if (::getpid() != parent) ::_exit(names_the_fork(both) ? 0 : 1);
    ::waitpid(forked, &status, 0);
    BOOST_TEST(status == 0);
    BOOST_TEST(both.has_value());
    BOOST_TEST(a->counter("x").read().value() == 1);
}

// As after daemon(3), where the parent ends first.
BOOST_AUTO_TEST_CASE(a_child_that_lives_on_holds_neither_the_directory_nor_the_port) {
    application app;
    std::optional<durable_replica> a = app.open("a", {"tcp://127.0.0.1:0"});
    std::string url = (*a)->listening().front();
    std::array<int, 2> end{};
    BOOST_REQUIRE(::pipe(end.data()) == 0);
    pid_t child = ::fork();
    if (child == 0) {
        ::close(end[1]);
        char none = 0;
        ssize_t got = ::read(end[0], &none, 1); // until the parent has closed it
        ::_exit(got == 0 ? 0 : 1);
    }
    a.reset();
    BOOST_CHECK_NO_THROW(a = app.open("a", {url}));
    ::close(end[1]);
    ::close(end[0]);
    ::waitpid(child, nullptr, 0);
}

// A leak detector finds aligned pointers only. It must not take for lost what a replica holds that lives
// until the program ends.
#if WEFT_ADDRESS_SANITIZER
BOOST_AUTO_TEST_CASE(a_leak_detector_finds_all_that_a_replica_holds) {
    application app;
    durable_replica a = app.open("a");
    const std::string text = "a text that has no place inside a value";
    for (const std::string& name : {text + "1", text + "2"}) {
        BOOST_REQUIRE(a->lww_register<std::string>(name).set(text));
        BOOST_REQUIRE(a->set<std::string>(name + " set").add(text));
        BOOST_REQUIRE(a->remove_wins_set<std::string>(name + " second set").add(text));
        BOOST_REQUIRE(a->map(name + " map").lww_register<std::string>(text).set(text));
        BOOST_REQUIRE(a->text(name + " text").append(text));
    }
    BOOST_TEST(__lsan_do_recoverable_leak_check() == 0);
}
#endif

// UBSan opens a pipe to look at an object, so where no file is left it takes each for a wrong one. These two
// run in the other builds.
#if !WEFT_ADDRESS_SANITIZER
BOOST_AUTO_TEST_CASE(a_replica_goes_on_when_the_application_has_used_up_all_files) {
    application app;
    durable_replica a = app.open("a");
    BOOST_REQUIRE(a->counter("x").increment().has_value());
    rlimit files{};
    ::getrlimit(RLIMIT_NOFILE, &files);
    rlimit few = files;
    few.rlim_cur = 200;
    ::setrlimit(RLIMIT_NOFILE, &few);
    std::vector<int> held;
    for (int one = ::dup(0); one >= 0; one = ::dup(0)) held.push_back(one);
    auto written = a->snapshot();
    auto second = a->counter("x").increment();
    auto closed = a->close(); // writes the identity
    for (int one : held) ::close(one);
    ::setrlimit(RLIMIT_NOFILE, &files);
    BOOST_TEST(written.has_value(), (written ? "" : to_string(written.error())));
    BOOST_TEST(second.has_value());
    BOOST_TEST(closed.has_value(), (closed ? "" : to_string(closed.error())));
}

BOOST_AUTO_TEST_CASE(without_a_free_descriptor_a_replica_does_not_open_and_says_so) {
    application app;
    rlimit files{};
    ::getrlimit(RLIMIT_NOFILE, &files);
    rlimit none = files;
    none.rlim_cur = 3;
    ::setrlimit(RLIMIT_NOFILE, &none);
    auto opened = open_replica(app.path + "/a", {.name = "a"});
    ::setrlimit(RLIMIT_NOFILE, &files);
    BOOST_REQUIRE(!opened);
    BOOST_TEST(to_string(opened.error().code) == "io_failed");
}
#endif

#if defined(__GLIBC__) && !WEFT_ADDRESS_SANITIZER && !WEFT_THREAD_SANITIZER
BOOST_AUTO_TEST_CASE(what_was_freed_before_the_start_goes_back_to_the_system) {
    std::vector<std::unique_ptr<char[]>> blocks(200'000);
    for (auto& one : blocks) one = std::make_unique<char[]>(1'000);
    // glibc keeps what is free between blocks in use.
    for (std::size_t i = 0; i < blocks.size(); ++i) {
        if (i % 100 != 99) blocks[i].reset();
    }
    std::uint64_t before = resident_bytes();
    application here;
    durable_replica a = here.open("a");
    bool came_back = false;
    for (int i = 0; i < 6'000 && !came_back; ++i) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
        came_back = resident_bytes() + 100'000'000 < before;
    }
    BOOST_TEST(came_back);
}
#endif

BOOST_FIXTURE_TEST_CASE(a_frozen_state_may_end_while_a_map_of_counters_is_deleted, application) {
    durable_replica r = open("a");
    for (int pause_us = 100; pause_us < 100'000; pause_us *= 3) {
        BOOST_REQUIRE(r->transact([](transaction& t) {
            for (int i = 0; i < 2'000; ++i)
                (void)t.map("m").map("a name on the heap").counter(std::to_string(i)).increment();
        }));
        std::optional<frozen_state> copy = r->freeze().value();
        std::jthread reader([&] {
            std::this_thread::sleep_for(std::chrono::microseconds(pause_us));
            copy.reset();
        });
        BOOST_REQUIRE(r->untyped("m").remove());
        BOOST_TEST(r->keys().value().empty());
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
