#include "tests/sim/relay_world.hpp"

#include "recovery/archive/restore.hpp"
#include "replica/api/attachments.hpp"
#include "replica/api/verification.hpp"
#include "tests/sim/workload_setting.hpp"

#include <algorithm>
#include <cstdio>

namespace weft::sim {
namespace {

constexpr std::array stocked_areas{"", "shop"};
constexpr std::int64_t stock_each = 20;

std::int64_t value_at(host& one, std::string_view area, const std::string& key) {
    return one->area(area).counter(key).read().value_or(-1);
}

} // namespace

relay_world::relay_world(const world_options& options)
    : options_(options), random_(options.seed),
      hosts_(static_cast<std::size_t>(random_.between(5, 9))), network_(random_.fork(), hosts_),
      out_of_reach_(random_.chance(0.5) ? sim_reach::silent : sim_reach::refused),
      plan_(static_cast<plan_kind>(options.seed % 5)),
      world_({.seed = random_.next(),
              .network = {.latency_us_min = 100,
                          .latency_us_max = 20'000,
                          .duplicates = random_.chance(0.3) ? 0.05 : 0},
              .print = options.print}) {
    store_ = std::make_unique<store_contents>(world_.timeline(), options.seed);
    for (std::size_t at = 0; at < hosts_; ++at) {
        replica_options its{.name = host_name(at), .region = at < hosts_ / 2 ? "west" : "east"};
        if (at > 0) its.join = {"sim:" + host_name(0)};
        if (at > 3 && random_.chance(0.4)) its.hold = {"shop", "field"};
        if (its.is_partial() && random_.chance(0.5)) its.line = line_kind::metered;
        its.keep_alive_ms = 8'000;
        members_.push_back(&world_.add(std::move(its)));
    }
    members_[0]->options().listen_devices = {"sim:door"};
    members_[0]->options().archive = {.url = "sim", .interval_ms = 1'000};
    members_[0]->set_archive(store_->environment());
}

std::string relay_world::describe() const {
    std::string out = "seed " + std::to_string(options_.seed) + ": " +
                      std::string(to_string(plan_)) + " on " +
                      std::string(layout_names.at(static_cast<std::size_t>(network_.kind()))) + ";";
    for (const host* one : members_) {
        out += " " + one->name() + (one->options().is_partial() ? " (partial)" : "") +
               (one->options().line == line_kind::metered ? " (metered)" : "");
    }
    return out + "\n";
}

std::string relay_world::summary() const {
    std::string out = std::to_string(primaries_.size()) + " tokens";
    for (const auto& [what, count] : counts_) out += ", " + std::to_string(count) + " " + what;
    return out + "; " + std::to_string(virtual_ms()) + " ms";
}

void relay_world::note(const std::string& text) const {
    if (options_.print)
        std::printf("%10.3f # %s\n", static_cast<double>(virtual_ms()), text.c_str());
}

void relay_world::start(host& one) {
    if (one.paused()) one.resume();
    if (one.up()) return;
    if (auto started = one.start(); !started)
        problems_.push_back(one.name() + " does not start: " + to_string(started.error()));
}

// No way depends on the last member, which will be lost. All dials work in both directions, so that splits
// are short.
void relay_world::connect(const std::vector<planned_link>& more) {
    std::vector<bool> relays(hosts_);
    for (std::size_t at = 0; at + 1 < hosts_; ++at)
        relays[at] = !members_[at]->options().is_partial();
    network_.connect(relays);
    std::vector<planned_link> dials = network_.dials();
    dials.insert(dials.end(), more.begin(), more.end());
    dials.push_back({"tab", host_name(0)});
    for (const planned_link& one : std::vector(dials)) dials.push_back({one.acceptor, one.dialer});
    world_.set_reach(dials, out_of_reach_);
}

void relay_world::run_ms(std::int64_t ms) {
    for (; ms > 0; ms -= 100) {
        world_.run_ms(std::min<std::int64_t>(ms, 100));
        for (host* one : members_) {
            const primary_status now = one->active() ? (*one)->primary() : primary_status();
            if (now.here && primaries_.emplace(now.token, one->name()).first->second != one->name())
                problems_.push_back("two primaries have one token: " + std::to_string(now.token));
        }
    }
}

bool relay_world::expect(const std::string& what, const std::function<bool()>& holds,
                         std::int64_t ms_max) {
    for (const std::int64_t end_ms = virtual_ms() + ms_max; problems_.empty() && !holds();
         run_ms(500)) {
        if (virtual_ms() >= end_ms) problems_.push_back("it never happens that " + what);
    }
    return problems_.empty();
}

void relay_world::run() {
    for (auto phase : {&relay_world::begin, &relay_world::call_amid_trouble,
                       &relay_world::check_calls, &relay_world::lose_member,
                       &relay_world::check_stock, &relay_world::restore_first_member}) {
        if (problems_.empty()) (this->*phase)();
    }
}

void relay_world::begin() {
    host& first = *members_[0];
    for (host* one : members_) start(*one);
    if (!expect("all join",
                [&] { return first->cluster()->members.size() == hosts_ && world_.equal(); }))
        return;
    for (const char* area : stocked_areas) {
        (void)first->area(area).bounded_counter("stock").create_at_least(0, 0);
        run_ms(3'000);
        for (host* one : members_) {
            if (!(*one)->area(area).bounded_counter("stock").increment(stock_each))
                return problems_.push_back(one->name() + " gets no stock");
        }
    }
    plan_shape shape{.kind = plan_, .fan_out = 2, .search = true};
    if (plan_ == plan_kind::links) shape.links = network_.dials();
    if (auto set = first->set_topology(shape); !set)
        return problems_.push_back(to_string(set.error()));
    run_ms(2'000);
    connect();
    run_ms(10'000);
    calm_down();
    host& founder = *members_[random_.below(4)];
    if (auto enabled = awaited_in<void>(
            world_, [&](const auto& done) { founder->enable_primary({}, false, done); });
        !enabled)
        problems_.push_back("no primary is enabled: " + to_string(enabled.error()));
    expect("three members vote", [&] { return founder->primary().voters.size() >= 3; });
}

// ---- trouble

void relay_world::cause_trouble() {
    for (host* each : members_) {
        if (random_.chance(0.4)) start(*each);
    }
    host& one = any_member();
    const std::uint64_t which = random_.below(10);
    if (!one.active()) return;
    note("trouble " + std::to_string(which) + " at " + one.name());
    if (which < 3) {
        ++deaths_[&one];
        one.kill(which == 0);
    } else if (which == 3) {
        one.pause();
    } else if (which < 7) {
        for (const host* other : members_) {
            if (other != &one && random_.chance(0.6))
                world_.network().cut(one.name(), other->name());
        }
    }
    run_ms(random_.between(0, random_.chance(0.3) ? 8'000 : 300));
}

// Until all calls have ended, and full members have relayed all changes for a while.
void relay_world::calm_down() {
    note("all is calm");
    for (host* one : members_) start(*one);
    if (!expect("all calls end", [this] { return calls_.use_count() == 1; })) return;
    for (int round = 0; round < 2; ++round) {
        run_ms(8'000);
        (void)(*members_[0])->area("offices").counter("round").increment();
        (void)(*members_[0])->area("shop").counter("round").increment();
        expect(
            "the members converge",
            [this] {
                return std::ranges::all_of(members_, [this](host* one) {
                    const char* area = one->options().is_partial() ? "shop" : "offices";
                    return value_at(*one, area, "round") == value_at(*members_[0], area, "round");
                });
            },
            900'000);
    }
}

// ---- calls

void relay_world::wait_at(host& asker, host& peer, bool must_succeed) {
    if (&asker == &peer || !asker.active() || !peer.active()) return;
    const bool gives = random_.chance(0.5);
    const char* area = any_area();
    const std::string key = "wait" + std::to_string(++counts_["waits"]);
    if (!(gives ? asker : peer)->area(area).counter(key).increment()) return;
    const std::string call =
        key + " of " + asker.name() + " for " + peer.name() + " in '" + area + "'";
    note(call);
    // A power cut may take the write from either side.
    auto lives = [&] { return deaths_[&asker] + deaths_[&peer]; };
    auto check = [this, &taker = gives ? peer : asker, area, key, call, lives, before = lives()] {
        if (lives() == before && taker.active() && value_at(taker, area, key) != 1)
            problems_.push_back("a wait ends too early: " + call);
    };
    asker->area(random_.chance(0.5) ? area : "")
        .when_peer(peer.name(), gives ? peer_wait::until_it_has_all : peer_wait::until_it_gave_all,
                   must_succeed ? 300'000 : 20'000,
                   [this, check, call, must_succeed, open = calls_](const result<void>& outcome) {
                       if (outcome)
                           return void(world_.timeline().at(world_.timeline().now(), check));
                       ++counts_["failed waits"];
                       if (must_succeed)
                           problems_.push_back("a wait fails: " + call + ": " +
                                               to_string(outcome.error()));
                   });
}

void relay_world::verify_at(host& asker, bool must_succeed) {
    replica area = asker->area(any_area());
    note(asker.name() + " verifies '" + area.area_name() + "'");
    verify_members(area, {},
                   [this, must_succeed, open = calls_](const result<verification>& outcome) {
                       const verification found = outcome.value_or(verification());
                       std::size_t equal = 0;
                       std::string why;
                       for (const auto* all : {&found.peers, &found.left_out}) {
                           for (const peer_verification& one : *all) {
                               if (one.outcome && !one.outcome->equal)
                                   problems_.push_back("a state differs: " + one.peer);
                               if (!one.outcome)
                                   why = one.peer + ": " + to_string(one.outcome.error());
                               equal += one.outcome ? 1 : 0;
                           }
                       }
                       counts_["compared"] += equal;
                       if (must_succeed && equal + 1 != members_.size())
                           problems_.push_back("verify leaves somebody out: " + why);
                   });
}

void relay_world::claim_at(host& one, const std::vector<std::string>& gone) {
    note(one.name() + " claims");
    for (const char* area : stocked_areas) {
        one->area(area).claim_rights(gone, [this, open = calls_](const result<void>& outcome) {
            note("a claim ends: " + (outcome ? "done" : to_string(outcome.error())));
            ++counts_[outcome ? "claims" : "failed claims"];
        });
    }
}

void relay_world::call_amid_trouble() {
    for (int left = 25; left > 0 && problems_.empty(); --left) {
        host& one = any_member();
        wait_at(one, any_member(), false);
        if (one.active()) {
            (void)one->area(any_area()).bounded_counter("stock").decrement();
            (void)one->area(any_area()).lww_register<std::int64_t>("sum").increment();
            if (random_.chance(0.3))
                (void)one->area(any_area()).lww_register<std::int64_t>("sum").set(0);
            if (random_.chance(0.2)) verify_at(one, false);
        }
        // A copy has a new voter, and the old ones must stay a majority.
        if (left == 15 && one.active() && one.stop()) {
            ++deaths_[&one];
            one.replace_directory(one.directory().copy(fresh_facts(random_.next())));
            start(one);
            if (one.up()) claim_at(one, {});
        }
        run_ms(random_.between(0, 150));
        cause_trouble();
    }
    calm_down();
}

void relay_world::check_calls() {
    // A partial member relays changes but no detours, and a metered one searches slowly.
    expect(
        "each member is linked with a full one",
        [this] {
            return std::ranges::all_of(members_, [](host* one) {
                return std::ranges::any_of(
                    (*one)->cluster()->members, [](const member_status& other) {
                        return other.state == member_state::linked && !other.partial;
                    });
            });
        },
        900'000);
    for (host* one : members_) wait_at(*one, any_member(), true);
    calm_down();
    verify_at(any_member(), true);
    expect("there is a primary", [this] {
        return calls_.use_count() == 1 &&
               std::ranges::any_of(members_, [](host* one) { return (*one)->primary().here; });
    });
    for (host* one : members_) {
        const primary_status seen = (*one)->primary();
        std::string voters;
        for (const voter_status& voter : seen.voters)
            voters += " " + voter.name + (voter.linked ? "" : " (away)");
        note(one->name() + " has the voters" + voters + ": " + seen.why);
    }
}

void relay_world::lose_member() {
    host& lost = *members_.back();
    note(lost.name() + " is lost");
    lost.kill(true);
    members_.pop_back();
    run_ms(30'000);
    for (int left = 3; left > 0; --left) {
        if (host& one = any_member(); one.active()) claim_at(one, {lost.name()});
        run_ms(random_.between(0, 300));
        if (random_.chance(0.7)) cause_trouble();
    }
    calm_down();
    // Each gets its own rights back. The first gets those of the lost member, unless somebody has them.
    for (host* one : members_) {
        if (one != members_[0] && (*one)->status()->unclaimed_counters == 0 &&
            (*one)->area("shop").status()->unclaimed_counters == 0)
            continue;
        claim_at(*one, {lost.name()});
        calm_down();
    }
    (void)(*members_[0])->remove_member(lost.name());
}

void relay_world::check_stock() {
    for (host* one : members_) {
        for (const char* area : stocked_areas) {
            while ((*one)->area(area).bounded_counter("stock").decrement()) ++counts_["sold"];
        }
    }
    calm_down();
    for (const char* area : stocked_areas) {
        if (const std::int64_t left =
                (*members_[0])->area(area).bounded_counter("stock").read().value();
            left != 0)
            problems_.push_back(std::string(left < 0 ? "too much" : "not all") +
                                " is sold: " + std::to_string(left) + " in '" + area + "'");
    }
}

// The sale builds on the member's note of a photo, so after the restore the device has to heal.
void relay_world::restore_first_member() {
    host& first = *members_[0];
    (void)first->area("field").counter("sales").increment(100);
    host& device = world_.add({.name = "tab"}, false);
    device.options().invitation =
        first->add_device("tab", {{.write = {"field"}}}).value().invitation;
    start(device);
    calm_down();
    auto older = std::make_unique<sim_directory>(fresh_facts(random_.next()), first.name());
    {
        sim_time time(world_.timeline(), 0, 0);
        sim_loop loop(world_.timeline(), time);
        sim_random chance(random_.fork());
        sim_disk files(*older, loop, time, [] { return 0; });
        struct : event_sink {
            void on(const log_event&) override {}
        } nobody;
        if (auto done = restore(*store_->open(), {time, chance, files, loop, nobody},
                                {.replace = first.name()});
            !done)
            return problems_.push_back("no restore: " + to_string(done.error()));
    }
    store_->unreachable = true;
    host& keeper = random_.chance(0.5) ? first : *members_[1 + random_.below(3)];
    note("only " + keeper.name() + " will have the sale");
    for (host* one : members_) {
        if (one != &first && one != &keeper) (void)one->stop();
    }
    connect({{first.name(), keeper.name()}});
    auto upload = attachment_upload::begin(device->area("field"), "photo", {}).value();
    (void)awaited_in<void>(world_,
                           [&](const auto& done) { upload.append(as_bytes("a pump"), done); });
    (void)awaited_in<attached>(world_, [&](const auto& done) { upload.finish(done); });
    run_ms(5'000);
    (void)device->area("field").counter("sales").increment(5);
    if (!expect("the sale arrives", [&] { return value_at(keeper, "field", "sales") == 105; }))
        return;
    if (&keeper != &first) (void)keeper.stop();
    first.kill(true);
    first.replace_directory(std::move(older));
    store_->unreachable = false;
    connect();
    for (host* one : members_) {
        if (one != &keeper || one == &first) start(*one);
    }
    (void)first->resume_devices();
    run_ms(&keeper == &first ? random_.between(0, 20'000) : 70'000);
    for (int left = 10; left > 0; --left) cause_trouble();
    calm_down();
    expect(
        "the device's sale is back", [&] { return value_at(first, "field", "sales") >= 105; },
        900'000);
    calm_down();
    ++counts_[&keeper == &first ? "healed" : "kept"];
    for (host* one : {&first, &keeper, &device}) {
        if (const std::int64_t sales = value_at(*one, "field", "sales"); sales != 105)
            problems_.push_back("105 sales count otherwise: " + std::to_string(sales) + " at " +
                                one->name());
    }
}

} // namespace weft::sim
