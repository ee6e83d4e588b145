#include "bench/support/process.hpp"
#include "bench/support/support.hpp"

#include <cmath>
#include <ctime>
#include <memory>
#include <mutex>
#include <sys/resource.h>

// What does presence cost the hub of a star, and how old is what the others see? 100 members make ten steps a
// second each. The hub has a process of its own. The other 99 share one, and each of them watches everybody.
using namespace weft;

namespace {

constexpr double steps_per_s = 10;

double processor_s() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// The age of each step that one member is told of.
struct observer {
    std::mutex lock;
    double counts_from_s = HUGE_VAL;
    std::vector<double> ages_ms;

    void see(const presence_event& now) {
        auto made_s = now.get<double>("made");
        std::lock_guard hold(lock);
        if (!now.local && made_s && *made_s >= counts_from_s)
            ages_ms.push_back((bench::now_s() - *made_s) * 1'000);
    }
};

// The members take turns, so the steps of all are spread evenly over the time.
void make_steps(const std::vector<replica*>& all, std::size_t each) {
    auto began = bench::clock::now();
    std::chrono::duration<double> gap(1 / steps_per_s / static_cast<double>(all.size()));
    for (std::size_t step = 0; step < each * all.size(); ++step) {
        std::this_thread::sleep_until(began + gap * step);
        double x = static_cast<double>(step) / 8;
        (void)all[step % all.size()]->presence().put(
            {{"x", x}, {"y", -x}, {"made", bench::now_s()}});
    }
}

void run_leaves(const bench::scratch& place, bench::channel hub, std::size_t count,
                std::size_t steps) {
    rlimit files{}; // each replica has some open
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);

    std::string url = hub.hear();
    std::vector<observer> observers(count);
    std::vector<durable_replica> leaves;
    std::vector<replica*> all;
    std::vector<scoped_subscription> watching;
    for (observer& one : observers) {
        std::string name = "robot" + std::to_string(leaves.size());
        all.push_back(&*leaves.emplace_back(bench::open(place, name, bench::plain({}, {url}))));
        watching.push_back(
            all.back()->on_presence([&one](const auto& now) { one.see(now); }).value());
        (void)all.back()->presence().put("x", 0.0);
    }
    for (replica* one : all)
        bench::wait_until([&] { return one->presence().everybody()->size() == count + 1; });

    for (observer& one : observers) {
        std::lock_guard hold(one.lock);
        one.counts_from_s = bench::now_s();
        one.ages_ms.reserve(steps * count);
    }
    hub.tell("begins");
    make_steps(all, steps);
    hub.tell("done");
    for (replica* one : all) (void)one->presence().clear();
    for (replica* one : all)
        bench::wait_until([&] { return one->presence().everybody()->size() <= 1; });
    watching.clear();

    std::vector<double> ages_ms;
    for (const observer& one : observers)
        ages_ms.insert(ages_ms.end(), one.ages_ms.begin(), one.ages_ms.end());
    hub.tell(static_cast<double>(ages_ms.size()) / static_cast<double>(count * count * steps));
    if (ages_ms.empty()) ages_ms.push_back(HUGE_VAL);
    hub.tell(bench::quantile(ages_ms, 0.5));
    hub.tell(bench::quantile(ages_ms, 0.99));
    hub.wait_for_end();
}

void presence_in_a_star(benchmark::State& state) {
    std::size_t leaf_count = std::max<std::size_t>(bench::sized(99), 4);
    std::size_t steps = std::max<std::size_t>(bench::sized(100), 5);
    bench::scratch place;
    bench::process leaves([&](bench::channel hub) { run_leaves(place, hub, leaf_count, steps); });
    auto hub = bench::open(place, "hub", bench::plain({"tcp://127.0.0.1:0"}));
    (void)hub->presence().put("x", 0.0);
    leaves.line().tell(hub->listening().at(0));
    for (auto _ : state) {
        (void)leaves.line().hear();
        double began_s = bench::now_s();
        double used_s = processor_s();
        make_steps({&*hub}, steps);
        (void)leaves.line().hear();
        state.counters["hub_core_share"] = (processor_s() - used_s) / (bench::now_s() - began_s);
    }
    state.counters["members"] = static_cast<double>(leaf_count + 1);
    // Steps that a newer one replaced on the way have no age, so this share belongs to the ages.
    state.counters["steps_seen_share"] = leaves.line().hear_number();
    state.counters["age_p50_ms"] = leaves.line().hear_number();
    state.counters["age_p99_ms"] = leaves.line().hear_number();
}
BENCHMARK(presence_in_a_star)->Iterations(1)->UseRealTime()->Unit(benchmark::kMillisecond);

} // namespace
