#include "bench/support/process.hpp"
#include "bench/support/support.hpp"
#include "tests/seeds.hpp"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <sys/stat.h>

// What do areas cost? Each size can be set in the environment: WEFT_BENCH_AREAS=100 ./dev bench areas
using namespace weft;

namespace {

using figures = std::vector<double>;

// The value of WEFT_BENCH_`name`, if that is set.
std::size_t parameter(const std::string& name, std::size_t otherwise) {
    const char* given = std::getenv(("WEFT_BENCH_" + name).c_str());
    return given == nullptr ? otherwise : std::max<std::size_t>(std::stoul(given), 1);
}

template <class T>
T must(result<T> outcome) {
    if (!outcome) {
        std::fprintf(stderr, "%s\n", to_string(outcome.error()).c_str());
        std::_Exit(1);
    }
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// Runs `work` in a process of its own, whose memory is as fresh as that of a program that starts.
figures in_a_fresh_process(const std::function<figures()>& work) {
    bench::process alone([&](bench::channel line) {
        figures found = work();
        line.tell(static_cast<double>(found.size()));
        for (double one : found) line.tell(one);
    });
    figures out(static_cast<std::size_t>(alone.line().hear_number()));
    for (double& one : out) one = alone.line().hear_number();
    return out;
}

std::string site(std::size_t i) { return "site:" + std::to_string(i); }

std::vector<std::string> sites(std::size_t count) {
    std::vector<std::string> out;
    for (std::size_t i = 0; i < count; ++i) out.push_back(site(i));
    return out;
}

bool has_key(replica& r, const std::string& key) {
    auto read = r.lww_register(key).get();
    return read && read->has_value();
}

// Joins at `url`; without areas to hold, as a full member. Returns once the list of members has it.
durable_replica join(const bench::scratch& place, const std::string& name, const std::string& url,
                     std::vector<std::string> hold) {
    replica_options options = bench::plain();
    options.join = {url};
    options.hold = std::move(hold);
    durable_replica out = bench::open(place, name, std::move(options));
    bench::wait_until([&] {
        std::vector<member_status> all = must(out->cluster()).members;
        return std::any_of(all.begin(), all.end(), [&](auto& m) { return m.name == name; });
    });
    return out;
}

// A full member and its partial members with three areas each, all in this process. Every area stays open.
class office_with_gateways {
public:
    office_with_gateways(const std::vector<std::string>& areas, std::size_t gateways)
        : office_(bench::open(place_, "office", bench::plain({"inproc:office"}))) {
        for (const std::string& name : areas) areas_.push_back(must(office_->open_area(name)));
        for (std::size_t i = 0; i < gateways; ++i) {
            std::vector<std::string> hold;
            for (std::size_t k = 0; k < std::min<std::size_t>(3, areas.size()); ++k)
                hold.push_back(areas[(3 * i + k) % areas.size()]);
            gateways_.push_back(join(place_, "gw" + std::to_string(i), "inproc:office", hold));
            for (const std::string& name : hold) {
                must(gateways_.back()->wait_until_synced(name));
                held_.push_back(must(gateways_.back()->open_area(name)));
            }
        }
    }

    // The office sets registers of 100 bytes, one a change, in each area in turn; at most `rate` a second,
    // unless that is 0. Returns once its disk has all changes, and each gateway those of its areas.
    void write(std::size_t changes, std::size_t rate, const std::string& last_key) {
        constexpr std::size_t keys = 100'000;
        constexpr std::size_t burst = 50;
        auto began = bench::clock::now();
        for (std::size_t i = 0; i < changes; ++i) {
            if (rate > 0 && i % burst == 0)
                std::this_thread::sleep_until(began +
                                              std::chrono::microseconds(i * 1'000'000 / rate));
            replica& area = *areas_[i % areas_.size()];
            must(area.lww_register(bench::key(i % keys)).set(values_.fresh(random_, 100)));
        }
        std::vector<commit> last;
        for (const auto& area : areas_)
            last.push_back(must(
                area->transact([&](transaction& t) { return t.lww_register(last_key).set(1); })));
        for (const commit& one : last) must(one.wait());
        for (const auto& area : held_) bench::wait_until([&] { return has_key(*area, last_key); });
    }

    // What each gateway has received so far.
    [[nodiscard]] figures bytes_in() const {
        figures out;
        for (const durable_replica& gateway : gateways_) {
            double& sum = out.emplace_back();
            for (const peer_status& peer : must(gateway->status()).peers)
                sum += static_cast<double>(peer.bytes_in);
        }
        return out;
    }

private:
    bench::scratch place_;
    bench::noise values_;
    random_generator random_{seeds::bench};
    durable_replica office_;
    std::vector<durable_replica> gateways_;
    std::vector<std::shared_ptr<replica>> areas_; // at the office
    std::vector<std::shared_ptr<replica>> held_;  // at the gateways
};

std::size_t served_areas() { return parameter("AREAS", bench::sized(1'000)); }
std::size_t partial_members() {
    return parameter("MEMBERS", std::max<std::size_t>(bench::sized(40), 2));
}

// How many changes a second does a full member take that spreads them over 1,000 areas and serves 40 partial
// members? Beside it: the same changes in one area, and in the common area, without partial members. The
// argument is the rate that is offered; 0 is as fast as it goes. Processor time includes the partial members.
void spread_changes(benchmark::State& state) {
    std::size_t changes = parameter("CHANGES", bench::sized(500'000));
    auto measure = [&](const std::string& name, const std::vector<std::string>& areas,
                       std::size_t gateways) {
        figures found = in_a_fresh_process([&]() -> figures {
            office_with_gateways cluster(areas, gateways);
            cluster.write(0, 0, "ready");
            auto began = bench::clock::now();
            std::clock_t processor = std::clock();
            cluster.write(changes, static_cast<std::size_t>(state.range(0)), "done");
            return {bench::seconds_since(began),
                    static_cast<double>(std::clock() - processor) / CLOCKS_PER_SEC};
        });
        state.counters[name + "_processor_us"] = found[1] * 1e6 / static_cast<double>(changes);
        return state.counters[name + "_changes/s"] = static_cast<double>(changes) / found[0];
    };
    for (auto _ : state) {
        double spread = measure("spread", sites(served_areas()), partial_members());
        state.counters["of_one_area"] = spread / measure("one_area", sites(1), 0);
        state.counters["of_common_area"] = spread / measure("common_area", {""}, 0);
    }
}
BENCHMARK(spread_changes)
    ->Arg(50'000)
    ->Arg(0)
    ->Iterations(1)
    ->UseRealTime()
    ->Unit(benchmark::kSecond);

// How many bytes a second does a partial member of that cluster receive while nobody writes?
void quiet_member(benchmark::State& state) {
    std::chrono::milliseconds quiet(parameter("QUIET_MS", bench::sized(30'000)));
    for (auto _ : state) {
        figures rates = in_a_fresh_process([&] {
            office_with_gateways cluster(sites(served_areas()), partial_members());
            cluster.write(10 * served_areas(), 0, "done");
            std::this_thread::sleep_for(quiet / 2); // the last acknowledgements and digests pass
            figures before = cluster.bytes_in();
            auto began = bench::clock::now();
            std::this_thread::sleep_for(quiet);
            figures out = cluster.bytes_in();
            double elapsed = bench::seconds_since(began);
            for (std::size_t i = 0; i < out.size(); ++i) out[i] = (out[i] - before[i]) / elapsed;
            return out;
        });
        state.counters["median_B/s"] = bench::quantile(rates, 0.5);
        state.counters["most_B/s"] = bench::quantile(rates, 1);
    }
}
BENCHMARK(quiet_member)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

void fill_areas(replica& r, const std::vector<std::string>& areas, std::size_t objects,
                bool snapshots) {
    for (const std::string& name : areas) {
        auto area = must(r.open_area(name));
        bench::fill(*area, objects);
        if (snapshots) must(area->snapshot());
    }
}

// How long does a member with 10,000 areas of 100 objects take to start, and how much memory does it take,
// at first and after each area was read once? Beside it: the same objects in the common area. The argument
// says whether the objects are in snapshots (1) or only in the log (0).
void many_areas(benchmark::State& state) {
    std::size_t count = parameter("IDLE_AREAS", bench::sized(10'000));
    std::size_t objects = parameter("IDLE_OBJECTS", 100);
    auto measure = [&](const std::vector<std::string>& areas, std::size_t each) {
        bench::scratch place;
        (void)in_a_fresh_process([&] {
            fill_areas(*bench::open(place, "a", bench::plain()), areas, each, state.range(0) != 0);
            return figures{};
        });
        return in_a_fresh_process([&] {
            double fresh = bench::rss_bytes();
            auto began = bench::clock::now();
            auto r = bench::open(place, "a", bench::plain());
            figures out{bench::seconds_since(began), (bench::rss_bytes() - fresh) / 1e6};
            for (const std::string& name : areas) {
                if (!has_key(*must(r->open_area(name)), bench::key(each - 1))) std::_Exit(1);
            }
            out.insert(out.end(),
                       {bench::seconds_since(began), (bench::rss_bytes() - fresh) / 1e6});
            return out;
        });
    };
    for (auto _ : state) {
        figures many = measure(sites(count), objects);
        figures one = measure({""}, count * objects);
        std::size_t i = 0;
        for (std::string name : {"start_s", "start_MB", "all_read_s", "all_read_MB"}) {
            state.counters[name] = many[i];
            state.counters[name + "_times_one_area"] = many[i] / one[i];
            ++i;
        }
    }
}
BENCHMARK(many_areas)->Arg(1)->Arg(0)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

// A full member with these areas, in a process of its own. It serves at `url` until it is destroyed.
struct office_process {
    office_process(const std::vector<std::string>& areas, std::size_t objects)
        : running([&](bench::channel line) {
              auto office = bench::open(place, "office", bench::plain({url}));
              fill_areas(*office, areas, objects, false);
              line.tell("ready");
              line.wait_for_end();
          }) {
        (void)running.line().hear();
    }

    bench::scratch place;
    std::string url = "unix:" + (place.path / "office.sock").string();
    bench::process running;
};

// How long after `hold` can a running member read an area of 100,000 objects?
void take_area(benchmark::State& state) {
    std::size_t objects = parameter("TAKEN_OBJECTS", bench::sized(100'000));
    for (auto _ : state) {
        office_process office(sites(1), objects);
        state.SetIterationTime(in_a_fresh_process([&] {
            auto gateway = join(office.place, "gw", office.url, {""});
            auto began = bench::clock::now();
            must(gateway->hold(site(0)));
            must(gateway->wait_until_synced(site(0), 600'000));
            if (!has_key(*must(gateway->open_area(site(0))), bench::key(objects - 1)))
                std::_Exit(1);
            return figures{bench::seconds_since(began)};
        })[0]);
    }
}
BENCHMARK(take_area)->Iterations(1)->UseManualTime()->Unit(benchmark::kMillisecond);

double disk_bytes(const std::filesystem::path& directory) {
    double out = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
        struct stat found{};
        if (stat(entry.path().c_str(), &found) == 0)
            out += 512.0 * static_cast<double>(found.st_blocks);
    }
    return out;
}

// What memory and disk does a member take that holds one of 100 equal areas, beside a full member? Both count
// above an empty node. Each has joined empty, and has all its areas open.
void hold_a_hundredth(benchmark::State& state) {
    std::size_t objects = parameter("SHARE_OBJECTS", bench::sized(10'000));
    const std::vector<std::string> all = sites(100);
    for (auto _ : state) {
        office_process office(all, objects);
        auto measure = [&](const std::string& name, const std::vector<std::string>& areas) {
            figures out = in_a_fresh_process([&] {
                auto r = areas.empty() ? bench::open(office.place, name, bench::plain())
                                       : join(office.place, name, office.url,
                                              areas == all ? sites(0) : areas);
                std::vector<std::shared_ptr<replica>> open;
                for (const std::string& area : areas) {
                    open.push_back(must(r->open_area(area)));
                    bench::wait_until(
                        [&] { return has_key(*open.back(), bench::key(objects - 1)); });
                }
                return figures{bench::rss_bytes()};
            });
            out.push_back(disk_bytes(office.place.path / name));
            return out;
        };
        figures empty = measure("empty", {});
        figures partial = measure("partial", sites(1));
        figures full = measure("full", all);
        std::size_t i = 0;
        for (std::string name : {"memory", "disk"}) {
            state.counters[name + "_partial_MB"] = (partial[i] - empty[i]) / 1e6;
            state.counters[name + "_full_MB"] = (full[i] - empty[i]) / 1e6;
            state.counters[name + "_percent"] =
                100 * (partial[i] - empty[i]) / (full[i] - empty[i]);
            ++i;
        }
    }
}
BENCHMARK(hold_a_hundredth)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

} // namespace
