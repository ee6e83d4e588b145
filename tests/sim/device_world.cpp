#include "tests/sim/device_world.hpp"

#include <cstdio>

namespace weft::sim {
namespace {

// Values of the areas that the liar may not read, and the name of one that it never asks for.
constexpr std::string_view secret_value = "Zq7#xK2!mW9$vB4%";
constexpr std::string_view secret_area = "vault-Jx81Qp";

sim_network_options network_of_devices(std::uint64_t seed) {
    return {.latency_us_min = 100,
            .latency_us_max = seed % 3 == 0 ? 80'000 : 5'000,
            .jitter_us_max = 2'000,
            .loss = seed % 4 == 0 ? 0.02 : 0};
}

} // namespace

device_world::device_world(const world_options& options)
    : options_(options), world_({options.seed, network_of_devices(options.seed), options.print}) {
    if (options_.fault_ms == 0) options_.fault_ms = world_.random().between(30'000, 90'000);
}

device_world::~device_world() { world_.network().on_frame = nullptr; }

std::string device_world::describe() const {
    return "seed " + std::to_string(options_.seed) + ": devices and a liar, for " +
           std::to_string(options_.fault_ms) + " ms\n";
}

std::string device_world::summary() const {
    std::string out = std::to_string(writes_.size()) + " writes";
    for (const auto& [what, count] : counts_) out += ", " + std::to_string(count) + " " + what;
    return out;
}

void device_world::note(const std::string& text) const {
    if (options_.print)
        std::printf("%8lld  ---- %s\n", static_cast<long long>(world_.now_ms()), text.c_str());
}

void device_world::start(host& one) {
    std::erase_if(ids_, [&](const auto& e) { return e.first.first == &one; });
    if (auto started = one.start(); !started)
        problem("", one.name() + " does not start: " + to_string(started.error()));
}

void device_world::build() {
    const bool has_short_logs = below(2) == 0;
    auto add = [&](replica_options options, bool listens) -> host& {
        options.sync = below(4) == 0 ? sync_policy::interval : sync_policy::commit;
        if (has_short_logs) {
            options.snapshot_log_bytes = 4'000;
            options.log_segment_bytes = 1'000;
        }
        options.dir_key = options_.key_of(world_.all().size());
        return world_.add(std::move(options), listens);
    };
    for (const std::string name : {"a", "b", "c"}) {
        replica_options options{.name = name, .peers = {"sim:a", "sim:b", "sim:c"}};
        std::erase(options.peers, "sim:" + name);
        if (name != "c") options.listen_devices = {"sim:" + name + "-door"};
        members_.push_back(&add(std::move(options), true));
        start(*members_.back());
    }
    world_.run_ms(10'000);
    auto invite = [&](const std::string& name, const device_grants& grants, std::uint64_t doors) {
        std::vector<std::string> addresses;
        if (doors != 0) addresses.emplace_back("sim:a-door");
        if (doors != 1) addresses.emplace_back("sim:b-door");
        return (*members_[0])->add_device(name, {grants}, addresses).value().invitation;
    };
    for (const std::string number : {"0", "1", "2"}) {
        device_grants& grants = grants_["d" + number] = {{"prices"}, {"own:" + number, "shared"}};
        if (number == "0") grants.write.emplace_back(roaming_liar::own_area);
        devices_.push_back(&add({.name = "d" + number}, false));
        devices_.back()->options().invitation = invite("d" + number, grants, below(4));
        if (below(3) == 0) devices_.back()->options().line = line_kind::metered;
    }
    const auto& areas = roaming_liar::readable;
    liar_ = std::make_unique<roaming_liar>(
        world_,
        invite("liar", {{areas.begin(), areas.end()}, {std::string(roaming_liar::own_area)}}, 2),
        std::vector{members_[0], members_[1]},
        std::vector{std::string(secret_value), std::string(secret_area)});
    world_.network().on_frame = [this, traced = world_.network().on_frame](const std::string& from,
                                                                           const std::string& to,
                                                                           byte_view body) {
        traced(from, to, body);
        if (from != "liar") liar_->on_frame(to, body);
    };
    world_.run_ms(2'000);
    for (host* one : devices_) start(*one);
}

// ---- steps

void device_world::write_something() {
    const bool by_member = below(3) == 0;
    host& by = any_of(by_member ? members_ : devices_);
    if (!by.up()) return;
    const std::vector<std::string> of_members{
        "",      std::string(secret_area),           "prices", "shared", "own:0",
        "own:1", std::string(roaming_liar::own_area)};
    const std::vector<std::string>& areas = by_member ? of_members : grants_.at(by.name()).write;
    write what{&by, areas[below(areas.size())], "w" + std::to_string(writes_.size())};
    const bool is_secret = std::ranges::count(roaming_liar::readable, what.area) == 0;
    const std::uint64_t more = below(6);
    auto made = by->area(what.area).transact([&](transaction& t) {
        (void)t.counter(what.key).increment();
        (void)t.counter("sum").increment();
        if (more == 0)
            (void)t.lww_register<std::string>("last").set(is_secret ? std::string(secret_value)
                                                                    : what.key);
        if (more == 1) (void)t.text("notes").insert(0, what.key);
        if (more == 2) (void)t.set<std::string>("tags").add(what.key);
    });
    if (!made) return (void)++counts_["writes refused"];
    note(by.name() + " writes " + what.key + " in '" + what.area + "'");
    if (by_member && made->stamp().ms() > by->wall_ms() + 1'000)
        problem(what.area, "the clock of " + by.name() + " was moved ahead");
    made->when(ack_level::disk(), 10'000, [this, at = writes_.size()](const result<void>& done) {
        writes_.at(at).acknowledged = done.has_value();
    });
    writes_.push_back(std::move(what));
}

void device_world::change_settings() {
    host& at = any_of(members_);
    const std::string& name = any_of(devices_).name();
    const std::uint64_t choice = below(8);
    if (!at.up()) return;
    note(at.name() + " changes the settings of " + name + ": " + std::to_string(choice));
    (void)at->change_device(name, [&](device_settings& to) {
        to = {grants_.at(name)};
        if (choice == 0) to.grants.read.push_back(std::exchange(to.grants.write.front(), "other"));
        if (choice == 1) to.grants.write.erase(to.grants.write.begin() + 1);
        if (choice == 2) to.quota.area_bytes = 2'000;
        if (choice == 3) to.quota.bytes_per_s = 100;
    });
    if (below(3) > 0) return;
    (void)at->change_device("liar", [&](device_settings& to) {
        to.grants = {{roaming_liar::readable.begin(), roaming_liar::readable.end()}, {}};
        if (choice > 1) to.grants.write.emplace_back(roaming_liar::own_area);
    });
}

// It goes on beside the next steps.
void device_world::give_up() {
    host& at = any_of(devices_);
    const std::string& area = grants_.at(at.name()).write[below(2)];
    auto opened = at.up() ? at->open_area(area) : fail(errc::closed, "");
    if (!opened) return;
    note(at.name() + " gives up in '" + area + "'");
    (*opened)->reset({.accept_loss = below(2) == 0}, [this](const result<reset_summary>& done) {
        if (done) counts_["changes given up"] += done->listed;
    });
}

void device_world::cause_trouble() {
    host& one = *world_.all()[below(world_.all().size())];
    const std::uint64_t choice = below(12);
    note("trouble " + std::to_string(choice) + " at " + one.name());
    if (!one.up()) {
        start(one);
    } else if (choice < 3) {
        std::vector<std::string> group{one.name(),
                                       world_.all()[below(world_.all().size())]->name()};
        if (below(2) == 0) group.emplace_back("liar");
        world_.partition(group, below(2) == 0 ? sim_partition::stall : sim_partition::lose);
    } else if (choice < 5) {
        world_.network().partition("a", "b", sim_partition::stall);
        world_.network().partition("a", "c", sim_partition::stall);
    } else if (choice < 9) {
        world_.network().heal_all();
    } else if (choice < 11) {
        one.kill(choice == 9);
    } else {
        (void)one.stop();
    }
}

// ---- the end

void device_world::heal() {
    note("all is healed");
    world_.network().heal_all();
    for (const auto& one : world_.all()) {
        if (!one->up()) start(*one);
    }
    world_.run_ms(150'000); // a metered device is dialed again, and has found a silent link
}

result<reset_summary> device_world::reset(host& at, const std::string& area, reset_options how) {
    auto answer = std::make_shared<std::optional<result<reset_summary>>>();
    at->area(area).reset(std::move(how),
                         [answer](result<reset_summary> done) { *answer = std::move(done); });
    (void)world_.run_until([&] { return answer->has_value(); }, 300'000);
    note(at.name() + " is reset: " + (*answer && !**answer ? to_string((*answer)->error()) : ""));
    return answer->value_or(fail(errc::timed_out, "the reset does not end"));
}

// As docs/devices.md tells an operator.
void device_world::apply_remedy() {
    note("the remedy");
    const std::string wild(roaming_liar::own_area);
    host& stays = *members_.front();
    (void)stays->revoke_device("liar");
    for (const auto& [name, grants] : grants_)
        (void)stays->change_device(name, [&to = grants](device_settings& of) { of = {to}; });
    world_.run_ms(60'000);
    for (host* one : holders_of(wild, true)) {
        auto status = (*one)->area(wild).status();
        if (status && status->digest == stays->area(wild).status()->digest &&
            status->vector == stays->area(wild).status()->vector)
            continue;
        const bool is_device = one == devices_.front();
        auto done = reset(*one, wild, {.from = is_device ? "" : "a", .accept_loss = true});
        if (!done) problem(wild, one->name() + " cannot be reset: " + to_string(done.error()));
        if (done) ++counts_["resets"];
        if (done && done->lost_operations > 0) ++counts_["resets with loss"];
        world_.run_ms(90'000);
    }
    for (host* one : devices_) {
        for (const std::string& area : grants_.at(one->name()).write) {
            (*one)->area(area).settle_void(void_action::retry, {},
                                           [this](const result<std::uint64_t>& written) {
                                               counts_["retried"] += written.value_or(0);
                                           });
        }
    }
    world_.run_ms(60'000);
}

void device_world::run() {
    build();
    for (const std::int64_t end_ms = world_.now_ms() + options_.fault_ms;
         world_.now_ms() < end_ms && converged();) {
        const std::uint64_t choice = below(100);
        if (choice < 55) {
            write_something();
        } else if (choice < 85) {
            liar_->lie();
        } else if (choice < 88) {
            change_settings();
        } else if (choice < 91) {
            give_up();
        } else {
            cause_trouble();
        }
        world_.run_ms(world_.random().between(0, 200));
        if (choice % 10 == 0) check_ids();
    }
    std::set<std::string> areas;
    for (const write& one : writes_) areas.insert(one.area);
    if (converged()) heal();
    for (const std::string& area : areas) {
        if (area == roaming_liar::own_area || !converged()) continue;
        await_equal(area, false);
        check_writes(area);
    }
    if (converged()) apply_remedy();
    for (const std::string& area : areas) {
        if (converged()) await_equal(area, true);
        if (converged()) check_writes(area);
    }
    check_ids();
    check_events();
    problems_.insert(problems_.begin(), liar_->leaks().begin(), liar_->leaks().end());
}

} // namespace weft::sim
