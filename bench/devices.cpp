// A device that writes, and a fleet of devices. A benchmark with two cases takes turns between them, and
// gives their medians and the median of the rounds' ratios.
#include "bench/support/support.hpp"
#include "transport/tls_keys.hpp"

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

// One member with 10,000 devices. 1,000 are linked over TLS, and hold an area of their own and a shared one.
void fleet(benchmark::State& state) {
    const std::size_t enrolled = bench::sized(10'000);
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    auto seconds_of = [](const std::function<void()>& work) {
        auto began = bench::clock::now();
        work();
        return bench::seconds_since(began);
    };
    for (auto _ : state) {
        bench::scratch place;
        std::ofstream(place.path / "devices.key") << new_tls_secret();
        replica_options of_hub{.listen_devices = {"tls://127.0.0.1:0"},
                               .device_key = place.path / "devices.key"};
        std::optional<durable_replica> hub = bench::open(place, "hub", of_hub);
        of_hub.listen_devices = (*hub)->status()->devices.listening;
        std::vector<std::string> invitations;
        state.counters["enroll_s"] = seconds_of([&] {
            for (std::size_t i = 0; i < enrolled; ++i) {
                std::string name = "d" + std::to_string(i);
                invitations.push_back((*hub)->add_device(name, {{{"prices"}, {name}}})->invitation);
            }
        });
        state.counters["status_ms"] = 1e3 * seconds_of([&] { (void)(*hub)->status(); });
        std::vector<durable_replica> linked;
        for (std::size_t i = 0; i < enrolled / 10; ++i) {
            linked.push_back(
                bench::open(place, "device/d" + std::to_string(i),
                            {.sync = sync_policy::interval, .invitation = invitations[i]}));
        }
        std::int64_t price = 0;
        auto tell_all = [&] {
            (void)(*hub)->area("prices").counter("n").increment();
            ++price;
            for (durable_replica& one : linked)
                bench::wait_until([&] { return one->area("prices").counter("n").read() == price; });
        };
        tell_all();
        state.counters["linked"] = static_cast<double>((*hub)->status()->devices.linked);
        std::vector<double> told_s;
        std::vector<double> revoked_s;
        for (int i = 0; i < rounds; ++i) told_s.push_back(seconds_of(tell_all));
        state.counters["change_reaches_all_ms"] = 1e3 * bench::quantile(told_s, 0.5);
        hub.reset();
        hub = bench::open(place, "hub", of_hub);
        state.counters["all_back_after_restart_s"] = seconds_of(tell_all);
        for (int i = 0; i < rounds; ++i) {
            durable_replica& one = linked.at(static_cast<std::size_t>(i));
            revoked_s.push_back(seconds_of([&] {
                (void)(*hub)->revoke_device(one->name());
                bench::wait_until([&] { return !one->status()->device->waits.empty(); });
            }));
        }
        state.counters["revocation_max_ms"] = 1e3 * bench::quantile(revoked_s, 1);
    }
}
BENCHMARK(fleet)->Iterations(1)->Unit(benchmark::kMillisecond);

} // namespace
