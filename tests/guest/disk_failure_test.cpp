// A replica with real threads and files, whose disk fails. The linker sends weft's system calls through here.
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <cerrno>
#include <future>
#include <sstream>
#include <sys/stat.h>
#include <sys/uio.h> // IWYU pragma: keep
#include <unistd.h>
#include <weft/async.hpp>
#include <weft/weft.hpp>

namespace {

// Fails the Nth call that changes a file, with EIO. With `lasts`, all later ones fail, too.
struct disk_fault {
    static inline std::atomic<std::int64_t> calls{0};
    static inline std::atomic<std::int64_t> writes{0}; // the calls other than syncs
    static inline std::atomic<std::int64_t> first{INT64_MAX};
    static inline std::atomic<std::int64_t> last{INT64_MAX};
    static inline std::atomic<bool> is_for_next_folder_sync{false};

    disk_fault(std::int64_t nth, bool lasts) {
        last = lasts ? INT64_MAX : calls + nth;
        first = calls + nth;
    }
    ~disk_fault() { first = INT64_MAX; }
    disk_fault(const disk_fault&) = delete;
    disk_fault& operator=(const disk_fault&) = delete;
    [[nodiscard]] static bool was_reached() { return calls > first; }

    static bool strikes(int descriptor, bool is_sync = false) {
        struct stat about{};
        if (descriptor <= STDERR_FILENO || ::fstat(descriptor, &about) != 0) return false;
        if (!S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode)) return false;
        const std::int64_t number = calls++;
        if (!is_sync) ++writes;
        const bool is_chosen =
            is_sync && S_ISDIR(about.st_mode) && is_for_next_folder_sync.exchange(false);
        if (!is_chosen && (number < first || number > last)) return false;
        errno = EIO;
        return true;
    }
};

} // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the linker names them
extern "C" {
ssize_t __real_write(int to, const void* data, std::size_t size);
ssize_t __real_writev(int to, const iovec* parts, int count);
ssize_t __real_pwrite64(int to, const void* data, std::size_t size, off_t at);
int __real_renameat(int folder, const char* name, int new_folder, const char* new_name);

ssize_t __wrap_write(int to, const void* data, std::size_t size) {
    return disk_fault::strikes(to) ? -1 : __real_write(to, data, size);
}
ssize_t __wrap_writev(int to, const iovec* parts, int count) {
    return disk_fault::strikes(to) ? -1 : __real_writev(to, parts, count);
}
ssize_t __wrap_pwrite64(int to, const void* data, std::size_t size, off_t at) {
    return disk_fault::strikes(to) ? -1 : __real_pwrite64(to, data, size, at);
}
int __wrap_renameat(int folder, const char* name, int new_folder, const char* new_name) {
    return disk_fault::strikes(folder) ? -1 : __real_renameat(folder, name, new_folder, new_name);
}
// No power is cut here, so a sync need not take its time.
int __wrap_fdatasync(int of) { return disk_fault::strikes(of, true) ? -1 : 0; }
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

BOOST_AUTO_TEST_SUITE(a_failed_disk)

namespace {

void ignore_event(const weft::log_event& event) {
    (void)to_string(event.level);
} // as embedding.md has it

struct life {
    std::atomic<int> failures{0};
    std::int64_t in_common = 0; // increments that were acknowledged
    std::int64_t in_area = 0;

    void run(const std::string& directory) {
        auto opened = weft::open_replica(
            directory, {.name = "a", .on_failure = [this](const weft::error&) { ++failures; }},
            ignore_event);
        if (!opened) {
            BOOST_TEST(failures == 0);
            return;
        }
        weft::replica& r = **opened;
        const weft::replica_probe probe(r);
        for (int round = 0; round < 2; ++round) {
            auto count = [&](auto write) {
                const bool was_open = probe.is_open();
                const auto done = write();
                BOOST_TEST((was_open || !done));
                if (!done)
                    BOOST_TEST((done.error().code == weft::errc::io_failed),
                               to_string(done.error()));
                return done ? 1 : 0;
            };
            in_common += count([&] { return r.counter("n").increment(); });
            in_area += count([&] { return r.area("site").counter("n").increment(); });
            const int in_both = count([&] {
                return r.transact({"site"}, [](weft::transaction& t) {
                    (void)t.counter("n").increment();
                    (void)t.area("site").counter("n").increment();
                });
            });
            in_common += in_both;
            in_area += in_both;
            if (round > 0) break;
            count([&] { return r.snapshot(); });
            count([&] { return r.area("site").snapshot(); });
        }
        const auto closed = r.close();
        BOOST_TEST(failures == (closed ? 0 : 1));
        // A sync that was queued before the failure may still run.
        const std::int64_t writes_before = disk_fault::writes;
        opened = weft::fail(weft::errc::closed, "destroyed");
        BOOST_TEST(disk_fault::writes == writes_before);
    }
};

struct failed_replica {
    failed_replica() {
        r->counter("n").increment().value();
        site->counter("n").increment().value();
    }
    weft::error fail_disk() {
        const disk_fault broken(0, true);
        BOOST_TEST(!r->counter("n").increment());
        return failed.get_future().get();
    }

    const weft::temporary_directory place;
    std::promise<weft::error> failed;
    weft::durable_replica r =
        weft::open_replica(
            place.path,
            {.name = "a",
             .peers = {"inproc:nobody"},
             .new_cluster = true,
             .on_failure = [this](const weft::error& why) { failed.set_value(why); }},
            ignore_event)
            .value();
    std::shared_ptr<weft::replica> site = r->open_area("site").value();
};

template <class T>
std::string error_of(const weft::result<T>& outcome) {
    return outcome ? "no error" : to_string(outcome.error());
}

} // namespace

BOOST_AUTO_TEST_CASE(whichever_call_fails_the_process_lives_and_keeps_what_was_acknowledged) {
    int stops = 0;
    for (const bool lasts : {false, true}) {
        for (std::int64_t nth = 0;; ++nth) {
            BOOST_TEST_INFO_SCOPE("call " << nth << (lasts ? " and all later ones" : ""));
            const weft::temporary_directory place;
            life one;
            bool was_reached = false;
            {
                const disk_fault fault(nth, lasts);
                one.run(place.path);
                was_reached = disk_fault::was_reached();
            }
            stops += one.failures;
            const auto again = weft::open_replica(place.path, {.name = "a"}, ignore_event).value();
            BOOST_TEST(again->counter("n").read().value() >= one.in_common);
            BOOST_TEST(again->area("site").counter("n").read().value() >= one.in_area);
            BOOST_TEST(error_of(again->area("site").counter("n").increment()) == "no error");
            if (!was_reached) break;
        }
    }
    BOOST_TEST(stops > 20);
}

BOOST_FIXTURE_TEST_CASE(each_call_returns_the_cause, failed_replica) {
    const weft::commit earlier = r->last_commit().value();
    const weft::health checks(*r);
    std::istringstream file("content");
    const std::string cause = to_string(fail_disk());
    BOOST_TEST(cause.contains(place.path));
    BOOST_TEST(cause.contains("open it again"));
#define RETURNS_THE_CAUSE(call) BOOST_TEST(error_of(call).substr(0, cause.size()) == cause)
    RETURNS_THE_CAUSE(checks.alive());
    RETURNS_THE_CAUSE(earlier.wait());
    RETURNS_THE_CAUSE(weft::acknowledged(earlier).future().get());
    for (weft::replica* at : {&*r, site.get()}) {
        BOOST_TEST_INFO_SCOPE("area " << at->area_name());
        RETURNS_THE_CAUSE(at->counter("n").read());
        RETURNS_THE_CAUSE(at->counter("n").increment());
        RETURNS_THE_CAUSE(at->keys());
        RETURNS_THE_CAUSE(at->freeze());
        RETURNS_THE_CAUSE(at->status());
        RETURNS_THE_CAUSE(at->conflicts());
        RETURNS_THE_CAUSE(at->audit({}));
        RETURNS_THE_CAUSE(at->snapshot());
        RETURNS_THE_CAUSE(at->verify());
        RETURNS_THE_CAUSE(at->claim_rights());
        RETURNS_THE_CAUSE(at->void_changes());
        RETURNS_THE_CAUSE(at->last_commit());
        RETURNS_THE_CAUSE(at->pending());
        RETURNS_THE_CAUSE(at->pending_keys());
        RETURNS_THE_CAUSE(at->wait_until_uploaded());
        RETURNS_THE_CAUSE(at->wait_until_synced(""));
        RETURNS_THE_CAUSE(at->wait_for_peer("inproc:nobody", weft::peer_wait::until_it_gave_all));
        RETURNS_THE_CAUSE(at->subscribe_key("n", [](const weft::change_event&) {}));
        RETURNS_THE_CAUSE(at->publish("topic", "text"));
        RETURNS_THE_CAUSE(at->cluster());
        RETURNS_THE_CAUSE(at->areas());
        RETURNS_THE_CAUSE(at->devices());
        RETURNS_THE_CAUSE(at->exposure());
        RETURNS_THE_CAUSE(at->enable_primary());
        RETURNS_THE_CAUSE(at->add_peer("inproc:other"));
        RETURNS_THE_CAUSE(at->open_area("other"));
        RETURNS_THE_CAUSE(at->area("other").counter("n").read());
        RETURNS_THE_CAUSE(at->remove_area("site"));
        RETURNS_THE_CAUSE(weft::attach(*at, {"file"}, file));
        RETURNS_THE_CAUSE(weft::compact(*at));
        RETURNS_THE_CAUSE(weft::rules_of(*at));
        RETURNS_THE_CAUSE(weft::adopt_rules(*at, {}));
        RETURNS_THE_CAUSE(weft::closed(*at).future().get());
        RETURNS_THE_CAUSE(at->close());
    }
#undef RETURNS_THE_CAUSE
}

BOOST_FIXTURE_TEST_CASE(waits_that_had_begun_end_with_the_cause, failed_replica) {
    auto majority =
        weft::acknowledged(site->last_commit().value(), weft::ack_level::majority()).future();
    auto peer = weft::caught_up(*r, "inproc:nobody").future();
    auto upload = weft::uploaded(*r).future();
    const std::string cause = to_string(fail_disk());
    BOOST_TEST(error_of(majority.get()) == cause);
    BOOST_TEST(error_of(peer.get()) == cause);
    BOOST_TEST(error_of(upload.get()) == cause);
}

BOOST_FIXTURE_TEST_CASE(one_failed_sync_of_the_directory_stops_the_replica, failed_replica) {
    disk_fault::is_for_next_folder_sync = true;
    BOOST_TEST(!r->snapshot());
    BOOST_TEST(failed.get_future().get().detail.contains(place.path));
    BOOST_TEST(!weft::health(*r).alive());
}

BOOST_AUTO_TEST_CASE(on_failure_may_destroy_the_replica) {
    const weft::temporary_directory place;
    std::optional<weft::durable_replica> r;
    std::promise<void> may_destroy;
    std::promise<void> destroyed;
    auto on_failure = [&](const weft::error&) {
        may_destroy.get_future().wait();
        r.reset();
        destroyed.set_value();
    };
    r = weft::open_replica(place.path, {.on_failure = on_failure}, ignore_event).value();
    (*r)->counter("n").increment().value();
    {
        const disk_fault broken(0, true);
        BOOST_TEST(!(*r)->counter("n").increment());
    }
    may_destroy.set_value();
    destroyed.get_future().wait();
    // Another thread ends the replica once the callback has returned.
    auto again = weft::open_replica(place.path, {}, ignore_event);
    while (!again && again.error().code == weft::errc::locked)
        again = weft::open_replica(place.path, {}, ignore_event);
    BOOST_TEST(again.value()->counter("n").read().value() >= 1);
}

BOOST_AUTO_TEST_SUITE_END()
