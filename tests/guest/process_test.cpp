// What the library leaves to its program: the signals and the exit.
#include "recovery/keys.hpp"
#include "tests/forked.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <weft/server.hpp>
#include <weft/weft.hpp>

BOOST_AUTO_TEST_SUITE(a_guest_in_its_process)

namespace {

std::optional<weft::durable_replica> global_replica;
std::optional<weft::servers> global_servers;

// The threads of this process that would take a SIGTERM.
int threads_that_take_sigterm() {
    int out = 0;
    for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(thread.path() / "status");
        for (std::string line; std::getline(status, line);) {
            if (line.starts_with("SigBlk:"))
                out +=
                    (std::stoull(line.substr(7), nullptr, 16) >> (SIGTERM - 1) & 1U) == 0 ? 1 : 0;
        }
    }
    return out;
}

weft::replica_options with_every_thread(const std::string& place) {
    return {.name = "a",
            .listen = {"tcp://127.0.0.1:0"},
            .archive = {.url = place + "/archive", .store = {.key = weft::random_key()}},
            .primary = weft::primary_settings{}};
}

weft::serve_options all_servers() {
    return {.control_socket = true,
            .http = "127.0.0.1:0",
            .redis = {"127.0.0.1:0"},
            .editors = {"127.0.0.1:0"}};
}

} // namespace

BOOST_AUTO_TEST_CASE(no_thread_of_weft_takes_a_signal) {
    const weft::temporary_directory place;
    const int before = threads_that_take_sigterm();
    BOOST_TEST(before >= 1);
    const auto r = weft::open_replica(place.path + "/a", with_every_thread(place.path)).value();
    const auto served = weft::serve(r, all_servers()).value();
    r->area("site").counter("n").increment().value();
    r->snapshot().value();
    (void)r->sql("select 1");
    BOOST_TEST(threads_that_take_sigterm() == before);
}

BOOST_AUTO_TEST_CASE(a_job_has_the_signal_mask_of_its_program_so_that_its_children_can_be_stopped) {
    const weft::temporary_directory place;
    const auto r = weft::open_replica(place.path, {.primary = weft::primary_settings{}}).value();
    std::promise<int> is_blocked;
    const auto job = r->while_primary([&](std::uint64_t, const std::stop_token&) {
        sigset_t now{};
        pthread_sigmask(SIG_BLOCK, nullptr, &now);
        is_blocked.set_value(sigismember(&now, SIGTERM));
    });
    BOOST_TEST(is_blocked.get_future().get() == 0);
}

BOOST_AUTO_TEST_CASE(a_replica_and_its_servers_may_be_globals) {
    const weft::temporary_directory place;
    const weft::encryption_key key = weft::random_key();
    BOOST_TEST(weft::tests::holds_in_child([&] {
        weft::replica_options options = with_every_thread(place.path);
        options.ack = weft::ack_level::memory();
        options.dir_key = key;
        global_replica = weft::open_replica(place.path + "/a", options).value();
        global_servers.emplace(weft::serve(*global_replica, all_servers()).value());
        (*global_replica)->area("site").counter("n").increment().value();
        std::exit(0); // NOLINT(concurrency-mt-unsafe): that is what is tested
        return false;
    }));
    const auto r = weft::open_replica(place.path + "/a", {.dir_key = key}).value();
    BOOST_TEST(r->area("site").counter("n").read().value() == 1);
}

BOOST_AUTO_TEST_SUITE_END()
