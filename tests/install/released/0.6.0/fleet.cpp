// examples/robots/fleet.cpp, in one file with its headers and the transport of examples/radio.

// Stands in for the library of a radio's maker. It has an event loop, and connections that carry small
// packets reliably. All its functions but `post` and `stop` belong to the thread of `air::run`.
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace radio {

inline constexpr std::size_t packet_bytes = 200;

class air;
class modem;

// One end of a connection.
class channel {
public:
    explicit channel(air& of) : air_(of) {}
    std::function<void()>
        on_event; // bytes have arrived, there is room to send, or the other end has closed

    [[nodiscard]] bool can_send() const {
        const auto other = other_.lock();
        return other && other->received_.size() < 20 * packet_bytes;
    }
    void send(std::span<const std::byte> packet) {
        const auto other = other_.lock();
        other->received_.insert(other->received_.end(), packet.begin(), packet.end());
        wake_other();
    }
    [[nodiscard]] std::span<const std::byte> received() const { return received_; }
    void consume(std::size_t size) {
        received_.erase(received_.begin(), received_.begin() + static_cast<std::ptrdiff_t>(size));
        if (size > 0) wake_other();
    }
    [[nodiscard]] bool has_ended() const { return other_.expired() && received_.empty(); }
    void close() {
        wake_other();
        if (const auto other = std::exchange(other_, {}).lock()) other->other_.reset();
        on_event = nullptr;
    }

private:
    friend class modem;
    void wake_other();

    air& air_;
    std::weak_ptr<channel> other_;
    std::vector<std::byte> received_;
};

// The event loop that all radios share.
class air {
public:
    void post(std::function<void()> task) {
        const std::lock_guard hold(mutex_);
        tasks_.push_back(std::move(task));
        posted_.notify_one();
    }
    // Ends `run` when nothing is left to do.
    void stop() {
        post([this] { is_stopped_ = true; });
    }
    void run() {
        for (std::unique_lock hold(mutex_); !is_stopped_ || !tasks_.empty(); hold.lock()) {
            posted_.wait(hold, [this] { return !tasks_.empty(); });
            auto task = std::move(tasks_.front());
            tasks_.pop_front();
            hold.unlock();
            task();
        }
    }

private:
    friend class modem;

    std::mutex mutex_;
    std::condition_variable posted_;
    std::deque<std::function<void()>> tasks_;
    std::map<std::string, modem*> stations_;
    bool is_stopped_ = false;
};

// One radio.
class modem {
public:
    using channel_handler = std::function<void(std::shared_ptr<channel>)>;
    explicit modem(air& in) : air_(in) {}

    void post(std::function<void()> task) { air_.post(std::move(task)); }
    void listen(const std::string& station, channel_handler on_call) {
        air_.stations_[station] = this;
        on_call_ = std::move(on_call);
    }
    // `done` gets null if nobody answers.
    void connect(const std::string& station, const channel_handler& done) {
        const auto found = air_.stations_.find(station);
        if (!is_on_ || found == air_.stations_.end() || !found->second->is_on_)
            return done(nullptr);
        const auto here = new_channel();
        const auto there = found->second->new_channel();
        here->other_ = there;
        there->other_ = here;
        found->second->on_call_(there);
        done(here);
    }
    // A radio that is off loses its connections, and makes no new ones.
    void set_power(bool is_on) {
        is_on_ = is_on;
        if (is_on) return;
        for (const auto& weak : std::exchange(channels_, {})) {
            const auto lost = weak.lock();
            const auto handler = lost ? lost->on_event : nullptr;
            if (lost) lost->close();
            if (handler) handler();
        }
    }

private:
    std::shared_ptr<channel> new_channel() {
        std::erase_if(channels_, [](const auto& one) { return one.expired(); });
        auto fresh = std::make_shared<channel>(air_);
        channels_.push_back(fresh);
        return fresh;
    }

    air& air_;
    channel_handler on_call_;
    std::vector<std::weak_ptr<channel>> channels_;
    bool is_on_ = true;
};

inline void channel::wake_other() {
    air_.post([weak = other_] {
        const auto other = weak.lock();
        if (auto handler = other ? other->on_event : nullptr) handler();
    });
}

} // namespace radio

#include <array>
#include <weft/weft.hpp>

// Joins a connection of the radio with weft. `pump` moves what it can, in the radio's event loop.
inline weft::own_stream stream_of(radio::modem& modem,
                                  const std::shared_ptr<radio::channel>& line) {
    auto pump = [line](const weft::stream_port& port) {
        std::array<std::byte, radio::packet_bytes> packet{};
        for (std::size_t size = 0; line->can_send() && (size = port.take(packet)) > 0;)
            line->send({packet.data(), size});
        line->consume(port.feed(line->received()));
        if (!port.has_ended() && !line->has_ended()) return;
        port.close();
        line->close();
    };
    weft::stream_port port([&modem, pump](const auto& ready) { modem.post([=] { pump(ready); }); });
    line->on_event = [pump, port] { pump(port); };
    return port.stream();
}

inline weft::transport_maker over_radio(radio::modem& modem) {
    auto dial = [&modem](const std::string& station, const weft::stream_reply& done) {
        auto on_line = [&modem, done](const std::shared_ptr<radio::channel>& line) {
            if (!line) return done(weft::fail(weft::errc::unreachable, "nobody answers"));
            done(stream_of(modem, line));
        };
        modem.post([&modem, station, on_line] { modem.connect(station, on_line); });
    };
    auto listen = [&modem](const std::string& station, const weft::stream_handler& accept) {
        auto on_call = [&modem, accept](const auto& line) { accept(stream_of(modem, line)); };
        modem.post([&modem, station, on_call] { modem.listen(station, on_call); });
        return std::shared_ptr<void>(); // or an object whose destructor stops listening
    };
    return weft::over_streams({.listen = listen}, {.open_async = dial, .silence_ms = 20'000});
}
// What a depot and its robots share, and the rules for it. docs/fleet-tutorial.md explains each part.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <weft/weft.hpp>

namespace fleet {

struct bid {
    std::string robot;
    int metres = 0;

    static constexpr auto weft_fields =
        std::tuple(weft::field("robot", &bid::robot), weft::field("metres", &bid::metres));
};

enum class progress : std::uint8_t { open = 0, started = 1, done = 2 };

struct task {
    std::string title;
    std::optional<bid> claim = {};
    progress state = progress::open;

    static constexpr auto weft_fields =
        std::tuple(weft::field("title", &task::title),
                   weft::field("claim", &task::claim).as_whole(), // never half of each bid
                   weft::field("state", &task::state));
};

struct tile {
    std::set<std::string> obstacles = {}; // keeps what all robots have seen
    int speed_limit = 80;

    static constexpr auto weft_fields = std::tuple(weft::field("obstacles", &tile::obstacles),
                                                   weft::field("speed_limit", &tile::speed_limit));
};

inline std::optional<bid> nearest(std::span<const weft::written<bid>> all) {
    auto rank = [](const auto& one) { return std::tie(one.content.metres, one.content.robot); };
    return std::ranges::min(all, {}, rank).content;
}

inline weft::rules conflict_rules() {
    return weft::rules::make(
               {weft::rule_for("task:", &task::claim, weft::custom<bid>("nearest", nearest)),
                weft::rule_for("task:", &task::state, weft::fold_max()),
                weft::rule_for("tile:", &tile::speed_limit, weft::fold_min())})
        .value();
}

// `scheme` is "tls+radio:" on real radios, and "sim:" in tests.
inline weft::replica_options member_options(const std::string& name, const std::string& scheme) {
    weft::replica_options options;
    options.name = name;
    options.listen = {scheme + name};
    options.advertise = scheme + name;
    if (name != "depot") options.join = {scheme + "depot"};
    options.conflict_rules = conflict_rules();
    options.rules_revision = 1; // raise it whenever the rules change
    return options;
}

inline void plan_tree(weft::replica& depot) {
    depot.set_topology({.kind = weft::plan_kind::tree, .hub = "depot", .fan_out = 2}).value();
}

inline auto tasks_of(const weft::replica& member) { return member.documents<task>("task:"); }
inline auto map_of(const weft::replica& member) { return member.collection<tile>("tile:"); }

inline void claim(const weft::replica& robot, const std::string& key, int metres) {
    auto offer = [&](task& one) {
        if (!one.claim || metres < one.claim->metres) one.claim = bid{robot.name(), metres};
    };
    tasks_of(robot).update(key, offer).value();
}

inline void report(const weft::replica& robot, const std::string& key, const std::string& obstacle,
                   int safe_speed) {
    auto mark = [&](tile& one) {
        one.obstacles.insert(obstacle);
        one.speed_limit = std::min(one.speed_limit, safe_speed);
    };
    map_of(robot).upsert(key, mark).value();
}

// Empty while nobody has claimed the task, or the task is not here.
inline std::string owner_of(const weft::replica& member, const std::string& key) {
    const std::optional<task> found = tasks_of(member).get(key).value();
    return found && found->claim ? found->claim->robot : "";
}

} // namespace fleet
// Plays a day of a fleet: a depot and five robots, in a tree over radios with TLS. Two robots claim one task,
// a relay dies, and the depot is restored from a backup. docs/fleet-tutorial.md explains it.

#include <weft/recovery/archive/backup.hpp>
#include <weft/recovery/archive/restore.hpp>
#include <weft/transport/tls_keys.hpp>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <random>
#include <thread>

namespace {

using namespace fleet;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto patience = 5min;

template <class Condition>
void wait_until(const std::string& what, Condition holds) {
    for (const auto end = std::chrono::steady_clock::now() + patience; !holds();) {
        if (std::chrono::steady_clock::now() > end) throw std::runtime_error("never: " + what);
        std::this_thread::sleep_for(50ms);
    }
}

weft::durable_replica open_member(const fs::path& place, const std::string& name,
                                  radio::modem& modem) {
    weft::replica_options options = member_options(name, "tls+radio:");
    options.transports["radio"] = over_radio(modem);
    options.tls = {.secret = (place / "fleet.secret").string()};
    // A real robot logs the events, which tell of each lost link.
    return weft::open_replica((place / name).string(), options, [](const weft::log_event&) {})
        .value();
}

void set_power(radio::modem& modem, bool is_on) {
    std::promise<void> done;
    modem.post([&] {
        modem.set_power(is_on);
        done.set_value();
    });
    done.get_future().wait();
}

// The members that `name` has a link with, except `above`.
std::set<std::string> below(const weft::cluster_status& cluster, const std::string& name,
                            const std::string& above) {
    std::set<std::string> out;
    for (const auto& [one, other] : cluster.open_links) {
        if (one == name && other != above) out.insert(other);
        if (other == name && one != above) out.insert(one);
    }
    return out;
}

void print_tree(const weft::cluster_status& cluster, const std::string& name,
                const std::string& above, const std::string& indent) {
    std::cout << indent << name << '\n';
    for (const std::string& child : below(cluster, name, above))
        print_tree(cluster, child, name, indent + "    ");
}

// Waits until the depot reaches so many robots by as many links, and prints that tree.
weft::cluster_status show_tree(const weft::replica& depot, std::ptrdiff_t robots) {
    weft::cluster_status cluster;
    wait_until("the links form a tree", [&] {
        cluster = depot.cluster().value();
        const auto reached = std::ranges::count_if(cluster.members, [](const auto& one) {
            return one.state == weft::member_state::linked ||
                   one.state == weft::member_state::relayed;
        });
        return reached == robots && std::ssize(cluster.open_links) == robots &&
               below(cluster, "depot", "").size() <= 2;
    });
    print_tree(cluster, "depot", "", "    ");
    return cluster;
}

void restore_depot(const fs::path& place) {
    const std::string backups = (place / "backups").string();
    const std::string directory = (place / "restored").string();
    const weft::restore_report restored = weft::restore(backups, directory, {}).value();

    weft::replica_options options{.name = "depot", .cluster = restored.cluster};
    options.resolvers = {weft::custom<bid>("nearest", nearest)};
    const auto depot = weft::open_replica(directory, options).value();
    if (restored.former_plan) depot->set_topology(*restored.former_plan).value();

    std::cout << "the restored depot reads: " << owner_of(*depot, "task:1")
              << " has the task, and the speed limit is "
              << map_of(*depot).get("tile:3,4").value().value().speed_limit << '\n';
}

void play(const fs::path& place, std::map<std::string, radio::modem>& radios) {
    std::map<std::string, weft::durable_replica> all;
    for (auto& [name, modem] : radios) all.emplace(name, open_member(place, name, modem));
    weft::replica& depot = *all.at("depot");
    for (auto& [name, member] : all) member->wait_until_synced("", patience).value();
    wait_until("all have joined", [&] { return depot.cluster().value().members.size() == 6; });
    plan_tree(depot);
    tasks_of(depot).put("task:1", {"Fetch pallet 7"}).value();
    for (auto& [name, member] : all) {
        if (name != "depot")
            depot.wait_for_peer(name, weft::peer_wait::until_it_has_all, patience).value();
    }
    std::cout << "five robots have joined; links outside the tree close after 10 s" << '\n';

    for (const auto& [name, metres, obstacle, speed] :
         {std::tuple("r4", 12, "oil", 5), std::tuple("r5", 40, "box", 30)}) {
        set_power(radios.at(name), false);
        claim(*all.at(name), "task:1", metres);
        report(*all.at(name), "tile:3,4", obstacle, speed);
        std::cout << "out of range, " << name << " claims the task from " << metres << " m, sees "
                  << obstacle << ", and sets the speed limit " << speed << '\n';
    }
    for (const char* name : {"r4", "r5"}) set_power(radios.at(name), true);
    for (const char* name : {"r4", "r5"}) all.at(name)->network_changed();
    for (const auto& member : all) {
        wait_until("all read the same", [&] {
            const tile seen = map_of(*member.second).get("tile:3,4").value().value_or(tile());
            return owner_of(*member.second, "task:1") == "r4" && seen.obstacles.size() == 2 &&
                   seen.speed_limit == 5;
        });
    }
    std::cout << "back in range, all read: r4 has the task, the tile has both obstacles, and its "
                 "speed limit is 5"
              << '\n';

    const weft::cluster_status tree = show_tree(depot, 5);
    std::string relay;
    for (const std::string& name : below(tree, "depot", "")) {
        if (relay.empty() && !below(tree, name, "depot").empty()) relay = name;
    }
    const std::string behind = *below(tree, relay, "depot").begin();
    set_power(radios.at(relay), false); // so it says no goodbye
    all.erase(relay);
    std::cout << "the relay " << relay << " dies, and " << behind << " reports a ladder" << '\n';
    report(*all.at(behind), "tile:9,9", "ladder", 0);
    wait_until("the depot hears of it",
               [&] { return map_of(depot).get("tile:9,9").value().has_value(); });
    std::cout << "the depot has the report; the fleet has gone round " << relay << '\n';
    show_tree(depot, 4);

    weft::back_up(depot, (place / "backups").string()).value();
}

} // namespace

int main() {
    std::cout << std::unitbuf; // each line shows at once, also in a pipe
    const fs::path place =
        fs::temp_directory_path() / ("weft-fleet-" + std::to_string(std::random_device()()));
    fs::create_directory(place);
    std::ofstream(place / "fleet.secret") << weft::new_tls_secret();
    fs::permissions(place / "fleet.secret", fs::perms::owner_read | fs::perms::owner_write);

    radio::air air; // it and the radios outlive the replicas
    std::map<std::string, radio::modem> radios;
    for (const char* name : {"depot", "r1", "r2", "r3", "r4", "r5"}) radios.try_emplace(name, air);
    std::thread event_loop([&air] { air.run(); });
    int status = 0;
    try {
        play(place, radios);
        restore_depot(place);
    } catch (const std::exception& why) {
        std::cerr << why.what() << '\n';
        status = 1;
    }
    air.stop();
    event_loop.join();
    fs::remove_all(place);
    return status;
}
