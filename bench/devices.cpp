// A device that writes, and a fleet of devices. A benchmark with two cases takes turns between them, and
// gives their medians and the median of the rounds' ratios.
#include "bench/support/process.hpp"
#include "bench/support/support.hpp"
#include "transport/tls_keys.hpp"

#include <ctime>
#include <fstream>
#include <sys/resource.h>

using namespace weft;

namespace {

constexpr int rounds = 7;

// A member that serves devices, and one writer of the area "a". Each can be closed, and opened again.
class hub_and_writer {
    bench::scratch place_; // outlives the replicas

public:
    hub_and_writer(bool is_device, const device_quota& quota) {
        for (const char* name : {"secret", "devices.key"})
            std::ofstream(place_.path / name) << new_tls_secret();
        of_hub_.listen = of_hub_.listen_devices = {"tls://127.0.0.1:0"};
        of_hub_.tls.secret = place_.path / "secret";
        of_hub_.device_key = place_.path / "devices.key";
        open_hub();
        of_hub_.listen = (*hub)->listening();
        of_hub_.listen_devices = (*hub)->status()->devices.listening;
        (void)(*hub)->area("a").counter("n").increment();
        if (is_device) {
            of_writer_.invitation = (*hub)->add_device("w", {{.write = {"a"}}, quota})->invitation;
        } else {
            of_writer_ = {.peers = of_hub_.listen, .tls = of_hub_.tls, .hold = {"a"}};
        }
        of_writer_.snapshot_log_bytes = 0; // so it keeps its whole log
        open_writer();
        (void)(*writer)->wait_until_synced("a");
    }

    void open_hub() { hub = bench::open(place_, "hub", of_hub_); }
    void open_writer() {
        writer = bench::open(place_, of_writer_.invitation.empty() ? "w" : "device/w", of_writer_);
    }

    // While the hub is closed, the writer makes so many changes of one register each. Then it closes, too.
    void write_offline(std::size_t changes, std::size_t keys) {
        hub.reset();
        {
            replica area = (*writer)->area("a");
            for (std::size_t i = 0; i < changes; ++i)
                (void)area.lww_register(bench::key(i % keys)).set(i);
        }
        writer.reset();
    }
    [[nodiscard]] std::uint64_t operations_at_hub() const {
        return (*hub)->area("a").status()->vector.operations_beyond({});
    }

    std::optional<durable_replica> hub;
    std::optional<durable_replica> writer;

private:
    replica_options of_hub_;
    replica_options of_writer_;
};

void compare(benchmark::State& state, const std::string& base, const std::string& other,
             const std::function<double(bool)>& measure) {
    std::vector<double> bases;
    std::vector<double> others;
    std::vector<double> ratios;
    for (auto _ : state) {
        bases.push_back(measure(false));
        others.push_back(measure(true));
        ratios.push_back(others.back() / bases.back());
    }
    state.counters[base] = bench::quantile(bases, 0.5);
    state.counters[other] = bench::quantile(others, 0.5);
    state.counters["ratio"] = bench::quantile(ratios, 0.5);
}

// Changes a second that a member takes from a backlog, over TLS, from the first one on. No quota sets the
// pace. Each change has a key of its own, or the partial member would give its state in place of its log.
void backlog(benchmark::State& state) {
    const std::size_t changes = bench::sized(400'000);
    compare(state, "partial/s", "device/s", [&](bool is_device) {
        hub_and_writer pair(is_device, {.area_bytes = 1'000'000'000, .bytes_per_s = 1'000'000'000});
        pair.write_offline(changes, changes);
        pair.open_hub();
        const std::uint64_t before = pair.operations_at_hub();
        auto wait_for = [&](std::uint64_t operations) {
            while (pair.operations_at_hub() < before + operations)
                std::this_thread::sleep_for(std::chrono::milliseconds(1));
            return bench::clock::now();
        };
        pair.open_writer();
        auto began = wait_for(1);
        std::chrono::duration<double> took = wait_for(changes) - began;
        return static_cast<double>(changes) / took.count();
    });
}
BENCHMARK(backlog)->Iterations(rounds)->Unit(benchmark::kMillisecond);

// The 99th percentile of a writer in another area that waits for the disk, alone and while a device sends a
// backlog with the default quota.
void flood(benchmark::State& state) {
    const std::size_t writes = bench::sized(3'000);
    hub_and_writer pair(true, {});
    pair.write_offline(bench::sized(3'000'000), 10'000);
    pair.open_hub();
    compare(state, "alone_p99_us", "flooded_p99_us", [&](bool floods) {
        const std::uint64_t before = pair.operations_at_hub();
        if (floods) pair.open_writer();
        for (int waited_ms = 0; floods && waited_ms < 2'000 && pair.operations_at_hub() == before;
             ++waited_ms)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        replica area = (*pair.hub)->area("b");
        std::vector<double> took_us;
        for (std::size_t i = 0; i < writes; ++i) {
            auto began = bench::clock::now();
            (void)area.transact([](transaction& t) { (void)t.counter("n").increment(); })->wait();
            took_us.push_back(bench::seconds_since(began) * 1e6);
        }
        if (floods)
            state.counters["admitted_in_last_round"] =
                static_cast<double>(pair.operations_at_hub() - before);
        pair.writer.reset();
        return bench::quantile(took_us, 0.99);
    });
}
BENCHMARK(flood)->Iterations(rounds)->Unit(benchmark::kMillisecond);

double seconds_of(const std::function<void()>& work) {
    auto began = bench::clock::now();
    work();
    return bench::seconds_since(began);
}

// The member of `fleet`. It enrolls 10,000 devices, tells some invitations, and then answers each command
// with its processor time in seconds.
void serve_fleet(const bench::scratch& place, std::size_t linked, bench::channel line) {
    std::ofstream(place.path / "devices.key") << new_tls_secret();
    replica_options options{.listen_devices = {"tls://127.0.0.1:0"},
                            .device_key = place.path / "devices.key"};
    std::optional<durable_replica> hub = bench::open(place, "hub", options);
    options.listen_devices = (*hub)->status()->devices.listening;
    for (std::size_t i = 0; i < bench::sized(10'000); ++i) {
        auto added = (*hub)->add_device("d" + std::to_string(i), {{{"prices"}}});
        if (i < linked) line.tell(added->invitation);
    }
    for (std::string command = line.hear(); command != "end"; command = line.hear()) {
        if (command == "write") (void)(*hub)->area("prices").counter("n").increment();
        if (command == "revoke") (void)(*hub)->revoke_device("d0");
        if (command == "restart") {
            hub.reset();
            hub = bench::open(place, "hub", options);
        }
        line.tell(command == "memory" ? bench::rss_bytes()
                                      : static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
    }
}

// What a member in a process of its own spends for each linked device. They read one area, over TLS.
void fleet(benchmark::State& state) {
    const std::size_t count =
        std::max<std::size_t>(2, bench::sized(static_cast<std::size_t>(state.range(0))));
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    for (auto _ : state) {
        bench::scratch place;
        bench::process hub([&](bench::channel line) { serve_fleet(place, count, line); });
        auto ask = [&](std::string_view command) {
            hub.line().tell(command);
            return hub.line().hear_number();
        };
        auto us_each = [&](const std::function<void()>& work) {
            const double before = ask("time");
            work();
            return 1e6 * (ask("time") - before) / static_cast<double>(count);
        };
        std::vector<std::string> invitations(count);
        for (std::string& one : invitations) one = hub.line().hear();
        std::vector<durable_replica> linked;
        std::int64_t price = 0;
        auto tell_all = [&] {
            ask("write");
            ++price;
            for (durable_replica& one : linked)
                bench::wait_until([&] { return one->area("prices").counter("n").read() == price; });
        };
        double bytes_with_one = 0;
        for (const std::string& invitation : invitations) {
            linked.push_back(
                bench::open(place, "device/d" + std::to_string(linked.size()),
                            {.sync = sync_policy::interval, .invitation = invitation}));
            if (linked.size() > 1) continue;
            tell_all();
            bytes_with_one = ask("memory");
        }
        tell_all();
        state.counters["KiB_each"] =
            (ask("memory") - bytes_with_one) / 1024 / static_cast<double>(count - 1);
        std::vector<double> change_us(rounds);
        for (double& one : change_us) one = us_each(tell_all);
        state.counters["change_us_each"] = bench::quantile(change_us, 0.5);
        ask("restart");
        state.counters["restart_us_each"] =
            us_each([&] { state.counters["all_back_s"] = seconds_of(tell_all); });
        const std::chrono::duration<double> idle = std::chrono::milliseconds(bench::sized(50'000));
        std::this_thread::sleep_for(idle); // the area closes
        state.counters["idle_us_each/s"] =
            us_each([&] { std::this_thread::sleep_for(idle); }) / idle.count();
        state.counters["revocation_ms"] =
            1e3 * seconds_of([&] {
                ask("revoke");
                bench::wait_until([&] { return !linked.front()->status()->device->waits.empty(); });
            });
        hub.line().tell("end");
    }
}
BENCHMARK(fleet)->ArgName("devices")->Arg(100)->Arg(300)->Iterations(1)->Unit(
    benchmark::kMillisecond);

} // namespace
