#include "tests/sim/area_world.hpp"

#include "replica/runtime/driver.hpp"
#include "tests/sim/cache_budgets.hpp"
#include "tests/sim/state_dump.hpp"

#include <algorithm>
#include <cstdio>

namespace weft::sim {
namespace {

std::string member_name(const area_scenario& drawn, std::size_t index) {
    return index < drawn.full ? "office" + std::to_string(index)
                              : "gw" + std::to_string(index - drawn.full);
}

} // namespace

area_world::area_world(world_options options)
    : options_(std::move(options)), drawn_(area_scenario::draw(options_)),
      random_(drawn_.build_seed), model_(drawn_.areas, random_.fork()),
      cluster_({drawn_.cluster_seed, drawn_.network, options_.print}) {
    auto& on_frame = cluster_.network().on_frame;
    on_frame = [this, traced = on_frame](const std::string& from, const std::string& to,
                                         byte_view body) {
        traced(from, to, body);
        check_frame(from, to, body);
    };
    if (options_.has(feature::archive))
        store_ = std::make_unique<store_contents>(cluster_.timeline(), options_.seed);
    build();
}

area_world::~area_world() {
    cluster_.network().on_frame = nullptr;
    for (member_state& m : members_) ++m.life; // so that late answers are ignored
}

// Offices are linked as a line or as a mesh. A gateway dials some offices, and perhaps another gateway.
std::vector<std::string> area_world::draw_peers(std::size_t index, random_generator& random) {
    bool all_offices = options_.one_disk_lost || random.chance(0.4);
    std::size_t one = index < drawn_.full ? index - 1 : random.below(drawn_.full);
    std::vector<std::string> out;
    for (std::size_t other = 0; other < index; ++other) {
        bool dials = other < drawn_.full ? all_offices || other == one : random.chance(0.3);
        if (!dials) continue;
        out.push_back("sim:" + member_name(drawn_, other));
        if (other < drawn_.full && (index < drawn_.full || random.chance(0.3)))
            at(other).options().peers.push_back("sim:" + member_name(drawn_, index));
    }
    return out;
}

void area_world::build() {
    random_generator random = random_.fork();
    bool all_commit = random.chance(0.3);
    for (std::size_t i = 0; i < drawn_.full + drawn_.partial; ++i) {
        replica_options options;
        options.name = member_name(drawn_, i);
        options.cluster = "sim";
        options.sync = all_commit ? sync_policy::commit : static_cast<sync_policy>(random.below(3));
        options.packed = random.chance(0.7) ? codec::none : codec::lz4;
        options.snapshot_log_bytes = drawn_.snapshot_log_bytes;
        options.log_segment_bytes = drawn_.segment_bytes;
        options.log_bytes_max = drawn_.log_bytes_max;
        options.dir_key = options_.key_of(i);
        if (!drawn_.plan) options.peers = draw_peers(i, random);
        if (drawn_.plan && i > 0) options.join = {"sim:" + member_name(drawn_, 0)};
        for (std::size_t office = 1; options_.reach && office < std::min(i, drawn_.full); ++office)
            options.join.push_back("sim:" + member_name(drawn_, office));
        member_state fresh;
        fresh.full = i < drawn_.full;
        fresh.areas.resize(model_.areas());
        if (!fresh.full) options.hold = {""};
        if (!fresh.full && options_.has(feature::metered) && (drawn_.build_seed >> i) % 2 == 0)
            options.line = line_kind::metered;
        for (std::size_t area = 0; area < model_.areas(); ++area) {
            holding& h = fresh.areas[area];
            h.durable = fresh.full || area == 0;
            h.ever = h.durable || random.chance(0.35);
            h.is = h.ever ? tenure::held : tenure::none;
            if (h.ever && !h.durable) options.hold.push_back(model_.name(area));
        }
        if (fresh.full && options_.has(feature::devices))
            options.listen_devices = {"sim:" + options.name + "-door"};
        options.keep_alive_ms = 8'000; // a world has to settle within a minute
        options.cache_bytes = drawn_cache_bytes(options_.seed, cluster_.all().size());
        fresh.machine = &cluster_.add(std::move(options));
        fresh.machine->set_sync_ms(0, drawn_.sync_ms_max);
        fresh.machine->set_skew_ms(random.between(-5'000, 5'000));
        if (store_ && fresh.full) {
            constexpr std::array<std::int64_t, 4> intervals_ms = {200, 2'000, 10'000, 30'000};
            fresh.machine->set_archive(store_->environment());
            fresh.machine->options().archive = {.url = "sim",
                                                .interval_ms =
                                                    intervals_ms[random.below(intervals_ms.size())],
                                                .store = {.plain = true}};
        }
        members_.push_back(std::move(fresh));
    }
}

// The cluster comes together, and the first office opens a stock in most areas. Or it does that first, and
// the others are newcomers.
void area_world::stock_up() {
    bool guards = options_.has(feature::guards);
    bool has_newcomers = guards && options_.has(feature::newcomers) && random_.chance(0.7);
    std::vector<std::size_t> stocked;
    if (has_newcomers) {
        at(0).options().new_cluster = true;
        start(0);
        at(0).options().new_cluster = false;
        stocked = open_stocks(random_.chance(0.5));
        write_settings(stocked);
        run_ms(3'000);
        with_setting_.insert(stocked.begin(), stocked.end());
        join_one_by_one();
    }
    for (std::size_t i = 0; i < members_.size(); ++i) start(i);
    if (drawn_.plan && problems_.empty()) set_plan();
    if (!problems_.empty()) return;
    run_ms(3'000);
    if (!has_newcomers) stocked = open_stocks(false);
    if (!has_newcomers && guards) write_settings(stocked);
    if (guards) spread_settings(stocked);
    run_ms(random_.chance(0.5) ? 3'000 : 40'000);
}

void area_world::set_plan() {
    auto all_listed = [this] {
        return std::all_of(members_.begin(), members_.end(), [this](const member_state& m) {
            return (*m.machine)->cluster()->members.size() == members_.size();
        });
    };
    if (!cluster_.run_until(all_listed)) return problem("not all members join");
    auto set = at(0)->set_topology({.kind = *drawn_.plan, .fan_out = 2});
    if (!set) problem("no plan can be set: " + to_string(set.error()));
    // Each gateway reaches the two ends of the line, so that it has an office while one is away.
    for (std::size_t other = 2; options_.reach && other < members_.size(); ++other) {
        const std::string& one = at(other < drawn_.full ? 0 : 1).name();
        cluster_.network().set_reach(one, at(other).name(), sim_reach::refused);
        cluster_.network().set_reach(at(other).name(), one, sim_reach::refused);
    }
}

std::vector<std::size_t> area_world::open_stocks(bool spares_common) {
    std::vector<std::size_t> stocked;
    for (std::size_t area = spares_common ? 1 : 0; area < model_.areas(); ++area) {
        if (random_.chance(0.3)) continue; // whoever writes first makes the area
        auto made = at(0)
                        ->area(model_.name(area))
                        .bounded_counter("stock")
                        .create_at_least(0, area_model::first_stock);
        if (!made) problem(place(0, area) + ": no stock: " + to_string(made.error()));
        stocked.push_back(area);
    }
    return stocked;
}

std::string area_world::describe() const {
    std::string out = drawn_.describe(options_) + " ";
    for (const member_state& m : members_) {
        const replica_options& options = m.machine->options();
        out += " " + options.name + " " + std::string(to_string(options.sync));
        for (const std::string& area : options.hold) out += area.empty() ? "" : " " + area;
        for (const std::string& peer : options.peers) out += " " + peer;
        out += ";";
    }
    return out + "\n";
}

std::string area_world::summary() const {
    std::string out = std::to_string(model_.size()) + " writes";
    std::size_t differences = 0;
    for (const auto& one : cluster_.all()) {
        for (const log_event& e : one->events())
            differences += e.text.find("by a difference") != std::string::npos ? 1 : 0;
    }
    out += ", " + std::to_string(differences) + " differences";
    if (options_.presence) out += ", " + chatter_.summary();
    for (const auto& [what, count] : counts_) out += ", " + std::to_string(count) + " " + what;
    return out + "; " + std::to_string(virtual_ms()) + " ms";
}

void area_world::note(const std::string& what) const {
    if (!options_.print) return;
    std::printf("%10.3f # %s\n", static_cast<double>(cluster_.timeline().now().ns) / 1e6,
                what.c_str());
}

void area_world::note_links(std::size_t area) {
    for (std::size_t index : holders(area)) {
        if (!options_.print || !at(index).up()) continue;
        auto status = at(index)->area(model_.name(area)).status();
        if (!status) continue;
        note(place(index, area) + " is " + to_string(status->id) + ", has " +
             to_string(status->vector) + ", on its disk " + to_string(status->durable) +
             ", holds back " + std::to_string(status->held_back_runs) +
             (status->awaits_state ? ", awaits its state" : ""));
        for (const peer_status& peer : status->peers) {
            note("  " + peer.name + (peer.configured ? " counts, " : " does not count, ") +
                 std::string(to_string(peer.state)) + " " + peer.error);
        }
    }
}

void area_world::dump() {
    for (const auto& one : cluster_.all()) note("STATE of " + dump_of(*one, options_.dumped_area));
}

void area_world::problem(std::string what) {
    note("WRONG: " + what);
    constexpr std::size_t told_max = 5;
    if (problems_.size() < told_max) problems_.push_back(std::move(what));
}

std::string area_world::place(std::size_t index, std::size_t area) const {
    return model_.title(area) + " at " + at(index).name();
}

std::vector<std::size_t> area_world::holders(std::size_t area) const {
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < members_.size(); ++i) {
        if (!members_[i].gone && members_[i].areas[area].is != tenure::none) out.push_back(i);
    }
    return out;
}

std::int64_t area_world::wall_ms() const {
    return static_cast<std::int64_t>(sim_time(cluster_.timeline(), 0, 0).wall_ms());
}

std::size_t area_world::disks_lost() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(losses_, [](const copy_loss& one) { return !one.released; }));
}

void area_world::after_ms(std::int64_t ms, std::function<void()> then) {
    cluster_.timeline().at(cluster_.timeline().now().after_ms(ms), std::move(then));
}

void area_world::run_ms(std::int64_t ms) {
    for (; ms > 0 && problems_.empty(); ms -= 1'000) {
        cluster_.run_ms(std::min<std::int64_t>(ms, 1'000));
        tick();
    }
}

void area_world::run() {
    if (options_.dump_at_ms) after_ms(*options_.dump_at_ms - cluster_.now_ms(), [this] { dump(); });
    stock_up();
    begin_workloads();
    begin_ = cluster_.timeline().now();
    auto run_to = [&](std::int64_t at_us) {
        instant then{begin_.ns + 1'000 * at_us};
        run_ms(then.ms_since(cluster_.timeline().now()) - 1);
        if (cluster_.timeline().now() < then) cluster_.timeline().run_until(then);
        tick();
    };
    for (const area_step& step : drawn_.steps) {
        if (problems_.empty()) run_to(step.at_us);
        if (problems_.empty()) perform(step);
    }
    if (problems_.empty()) run_to(drawn_.end_us);
    for (auto phase :
         {&area_world::heal, &area_world::settle, &area_world::give_up_lost_cluster,
          &area_world::check_workloads, &area_world::check_promises, &area_world::check_rights,
          &area_world::check_expired, &area_world::check_archive, &area_world::check_presence,
          &area_world::check_quiet, &area_world::check_last_writes, &area_world::check_restarts,
          &area_world::check_events, &area_world::check_revert, &area_world::check_outage}) {
        if (problems_.empty()) (this->*phase)();
    }
    if (problems_.empty() || !options_.print) return;
    dump();
    if (options_.go_on_ms == 0) return;
    cluster_.run_ms(options_.go_on_ms);
    dump();
}

void area_world::perform(const area_step& step) {
    random_generator random(step.seed);
    std::size_t index = random.below(members_.size());
    std::size_t gateway = drawn_.full + random.below(drawn_.partial);
    std::size_t area = random.below(model_.areas());
    std::size_t named = 1 + random.below(model_.areas() - 1);
    auto is_one_of = [&](std::initializer_list<area_step_kind> kinds) {
        return std::ranges::count(kinds, step.kind) > 0;
    };
    if (is_one_of({area_step_kind::hold, area_step_kind::release, area_step_kind::slow_clock}))
        index = gateway;
    if (is_one_of({area_step_kind::put_back, area_step_kind::backup, area_step_kind::moment,
                   area_step_kind::replace}))
        index %= drawn_.full;
    bool at_any_time = is_one_of({area_step_kind::lose_disk, area_step_kind::device});
    if (members_[index].gone || (!at(index).active() && !at_any_time)) return;
    std::string name(area_step_names[static_cast<std::size_t>(step.kind)]);
    note("step " + std::to_string(step.number) + " at " + at(index).name() + ": " + name);
    if (options_.presence && held(index, area).is == tenure::held)
        chatter_.act(at(index), model_.name(area));
    if (options_.has(feature::compaction)) compact(index, step.seed);
    switch (step.kind) {
        case area_step_kind::write: return write(index, 1, random);
        case area_step_kind::joint_write: return write(index, 2 + random.below(4) / 3, random);
        case area_step_kind::look: (void)look(index, area); return;
        case area_step_kind::hold:
            for (std::size_t office = 0; office < drawn_.full && random.chance(0.7); ++office)
                (void)look(office, named);
            return hold(index, named);
        case area_step_kind::release:
            return release(index, named, random.chance(0.3) ? random.between(1, 500) : 20'000);
        case area_step_kind::snapshot:
            if (held(index, area).is == tenure::held)
                at(index)->area(model_.name(area)).snapshot([](const result<snapshot_info>&) {});
            return;
        default: ++counts_[name];
    }
    if (step.kind < area_step_kind::away) return perform_fault(step.kind, index, random);
    instant before = cluster_.timeline().now();
    perform_feature(step.kind, index, random);
    begin_.ns += cluster_.timeline().now().ns - before.ns;
}

// Writes.

std::optional<area_write> area_world::draw_write(std::size_t index, std::size_t area, bool joint,
                                                 random_generator& random) {
    auto has = look(index, area);
    if (!has) return std::nullopt;
    area_write out = area_model::draw(area, *has, random);
    vary(index, out, random);
    if (joint && random.chance(0.6)) out.what = area_write::kind::count;
    if (out.what != area_write::kind::sell && out.what != area_write::kind::give) return out;
    replica opened = at(index)->area(model_.name(area));
    auto rights = static_cast<std::int64_t>(opened.bounded_counter("stock").rights().value_or(0));
    if (rights == 0) out.what = area_write::kind::count;
    if (rights > 0 && random.chance(0.9)) out.amount = std::min(out.amount, rights);
    if (out.what != area_write::kind::give) return out;
    std::vector<std::size_t> all = holders(area);
    std::size_t to = all[random.below(all.size())];
    auto id = opened.id_of(at(to).name());
    if (!id || joint || held(to, area).is != tenure::held) {
        out.what = area_write::kind::sell;
        return out;
    }
    out.to = *id;
    out.key = to;
    return out;
}

// One change in so many of the areas that the member holds. The amounts of its parts add up to nothing.
// Much log that leaves nothing, so that a difference pays.
void area_world::write_in_vain(std::size_t index, std::size_t area) {
    random_generator random(model_.size());
    bytes noise(70'000);
    for (std::byte& one : noise) one = static_cast<std::byte>(random.next());
    (void)at(index)->area(model_.name(area)).transact([&](transaction& t) {
        (void)t.lww_register("noise").set(value::of_bytes(noise));
        return t.remove("noise");
    });
}

void area_world::write(std::size_t index, std::size_t areas, random_generator& random) {
    std::vector<std::size_t> left;
    for (std::size_t area = 0; area < model_.areas(); ++area) {
        if (held(index, area).is != tenure::none) left.push_back(area);
    }
    std::vector<area_write> parts;
    std::int64_t sum = 0;
    while (parts.size() < areas && !left.empty()) {
        auto chosen = left.begin() + static_cast<std::ptrdiff_t>(random.below(left.size()));
        auto part = draw_write(index, *chosen, areas > 1, random);
        left.erase(chosen);
        if (!part) return;
        part->number = model_.size() + parts.size();
        if (part->what == area_write::kind::count) {
            if (sum != 0) part->amount = -sum;
            sum += part->amount;
        }
        parts.push_back(*part);
    }
    (void)commit_parts(index, parts, random);
    if (options_.has(feature::metered) && !parts.empty() && model_.size() % 24 == 0 &&
        at(index).active())
        write_in_vain(index, parts.front().area);
}

bool area_world::commit_parts(std::size_t index, const std::vector<area_write>& parts,
                              random_generator& random) {
    if (model_.size() + parts.size() > area_writes_max) return false;
    std::vector<std::string> names;
    names.reserve(parts.size());
    for (const area_write& part : parts) names.push_back(model_.name(part.area));
    auto all_parts = [&](transaction& t) -> result<void> {
        for (const area_write& part : parts) {
            auto done = model_.perform(part, t.area(model_.name(part.area)));
            if (!done) return done;
        }
        return {};
    };
    auto one_part = [&](transaction& t) { return model_.perform(parts[0], t); };
    auto made = parts.size() == 1 ? at(index)->area(names[0]).transact(one_part)
                                  : at(index)->transact(names, all_parts);
    if (!made) {
        expect_refusal(index, parts, made.error());
        return false;
    }
    std::vector<std::size_t> numbers;
    for (const area_write& part : parts) {
        note("write " + std::to_string(part.number) + " of kind " +
             std::to_string(static_cast<int>(part.what)) + " in " + place(index, part.area));
        if (held(index, part.area).refuses)
            problem(place(index, part.area) + " takes a write while it is released");
        model_.add(part);
        written_ms_.push_back(wall_ms());
        held(index, part.area).seen.set(part.number);
        held(index, part.area).own.set(part.number);
        numbers.push_back(part.number);
        if (part.what == area_write::kind::give) note_gift(part);
    }
    if (parts.size() > 1) {
        joints_.push_back({index, members_[index].life, numbers});
        ++counts_["joint"];
        watch(joints_.back(), random);
    }
    constexpr std::array levels{ack_level::disk(), ack_level::disk(), ack_level::replicated(2),
                                ack_level::majority()};
    if (random.chance(0.6)) await(index, *made, numbers, levels[random.below(levels.size())]);
    return true;
}

// A giver may still know the id that the taker had before a release. Nobody spends the rights of that id.
void area_world::note_gift(const area_write& gift) {
    std::size_t to = gift.key;
    gifts_[gift.number] = to;
    auto is_release = [&](const copy_loss& one) {
        return one.member == to && one.released == gift.area;
    };
    if (std::none_of(losses_.begin(), losses_.end(), is_release)) return;
    if (!at(to).active() || at(to)->area(model_.name(gift.area)).id() != gift.to)
        rights_in_doubt_.insert(gift.area);
}

void area_world::expect_refusal(std::size_t index, const std::vector<area_write>& parts,
                                const error& why) {
    note("refused: " + to_string(why));
    const member_state& m = members_[index];
    bool full = m.disk_full || cluster_.now_ms() <= m.full_until_ms;
    bool expected = at(index).disk_fault() || (full && why.code == errc::disk_full);
    auto status = at(index)->status();
    bool awaits_state = status && status->awaits_state;
    for (const area_write& part : parts) {
        const holding& h = m.areas[part.area];
        bool spends = part.what == area_write::kind::sell || part.what == area_write::kind::give;
        expected =
            expected || (h.is == tenure::releasing && why.code == errc::not_held) ||
            (!h.here && why.code == errc::not_here_yet) ||
            (m.wiped && why.code == errc::not_here_yet && status && status->awaits_restore) ||
            (part.area == 0 && why.code == errc::outdated && awaits_state) ||
            (spends && why.code == errc::bound_exceeded);
    }
    if (!expected) problem(place(index, parts[0].area) + " takes no write: " + to_string(why));
}

void area_world::await(std::size_t index, const commit& made, std::vector<std::size_t> parts,
                       ack_level level) {
    std::size_t disks = level.what == ack_level::kind::replicated ? level.members : 1;
    made.when(level, 15'000,
              [this, index, parts = std::move(parts), disks, losses = losses_.size(),
               life = members_[index].life](const result<void>& outcome) {
                  if (!outcome || members_[index].life != life) return;
                  note("write " + std::to_string(parts[0]) + " is on " + std::to_string(disks) +
                       " disks");
                  ++counts_["acknowledged"];
                  for (std::size_t write : parts) {
                      promises_.push_back({write, index, disks, losses});
                      holding& h = held(index, model_.at(write).area);
                      if (h.is == tenure::none || h.since > write) continue;
                      h.kept.set(write);
                      h.durable = true;
                  }
                  on_news(index);
              });
}

// Taking and releasing.

void area_world::begin_holding(std::size_t index, std::size_t area) {
    holding fresh;
    fresh.is = tenure::held;
    fresh.ever = true;
    fresh.since = model_.size();
    fresh.wanted.set();
    for (std::size_t office = 0; office < drawn_.full; ++office)
        fresh.wanted &= held(office, area).seen;
    held(index, area) = fresh;
}

void area_world::hold(std::size_t index, std::size_t area) {
    if (held(index, area).is == tenure::releasing) return;
    note(at(index).name() + " takes " + model_.name(area));
    auto done = at(index)->hold(model_.name(area));
    if (!done) {
        if (!at(index).disk_fault() && done.error().code != errc::disk_full)
            problem(place(index, area) + " cannot be taken: " + to_string(done.error()));
        return;
    }
    if (held(index, area).is == tenure::none) {
        begin_holding(index, area);
        ++counts_["taken"];
    }
    auto same = [this, index, area, life = members_[index].life, since = held(index, area).since] {
        const holding& h = held(index, area);
        return members_[index].life == life && h.is == tenure::held && h.since == since;
    };
    at(index)->when_synced(model_.name(area), 20'000, [this, index, area, same](const auto& came) {
        if (!came || !same() || !at(index).active()) return;
        held(index, area).here = true;
        (void)look(index, area);
        on_news(index);
    });
    // The moments while the state comes are short, so they get looks of their own.
    for (std::int64_t ms = 1; ms < 300 && random_.chance(0.8); ms = 2 * ms + 1) {
        after_ms(ms, [this, index, area, same] {
            if (same()) (void)look(index, area);
        });
    }
}

void area_world::release(std::size_t index, std::size_t area, std::int64_t timeout_ms) {
    holding& h = held(index, area);
    if (h.is != tenure::held) return;
    note(at(index).name() + " releases " + model_.name(area));
    h.is = tenure::releasing;
    losses_.push_back({index, area});
    for (auto [write, to] : gifts_) { // a member cannot give back rights that have not reached it
        if (to == index && model_.at(write).area == area && !h.seen[write])
            rights_in_doubt_.insert(area);
    }
    auto before = at(index)->area(model_.name(area)).status();
    version_vector had = before ? before->vector : version_vector();
    auto answer = [this, index, area, had, calm = calm_from_ms_,
                   life = members_[index].life](const result<void>& done) {
        if (members_[index].life != life) return;
        note(place(index, area) + (done ? " is released" : ": " + to_string(done.error())));
        if (!done && done.error().code == errc::timed_out) {
            held(index, area).is = tenure::held;
            held(index, area).refuses = false;
        } else if (!done && !at(index).disk_fault() && !at(index).failed()) {
            problem(place(index, area) + " is not released: " + to_string(done.error()));
        }
        if (!done) return;
        ++counts_["released"];
        end_holding(index, area);
        held(index, area).erased = true;
        std::erase(at(index).options().hold, model_.name(area));
        check_erased(index, area);
        if (calm == calm_from_ms_) check_handed_over(index, area, had);
        check_majority(index, area, had);
        on_news(index);
    };
    at(index)->release(model_.name(area), timeout_ms, answer);
    driver_of(*at(index)).run().post([&h] { h.refuses = h.is == tenure::releasing; });
}

// The area has left the member, so an office has on its disk all that the member had.
void area_world::end_holding(std::size_t index, std::size_t area) {
    holding& h = held(index, area);
    std::size_t began = losses_.size() - 1;
    while (losses_[began].member != index || losses_[began].released != area) --began;
    for (std::size_t write = 0; write < model_.size(); ++write) {
        if (h.seen[write]) promises_.push_back({write, index, 1, began});
    }
    losses_.push_back({index, area}); // for writes that came between the call and its start
    h = {};
    h.ever = true;
}

} // namespace weft::sim
