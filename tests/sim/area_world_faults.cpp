#include "tests/sim/area_world.hpp"

#include <algorithm>

// What goes wrong in a world with areas, and what the checkers may still expect after it.
namespace weft::sim {
namespace {

// So long after a fault links may still be down, or be taken for whole while they are not.
constexpr std::int64_t links_mend_ms = 45'000;
constexpr std::int64_t space_found_ms = 6'000;

} // namespace

void area_world::perform_fault(area_step_kind kind, std::size_t index, random_generator& random) {
    std::int64_t for_ms = random.between(0, random.chance(0.15) ? 50'000 : 3'000);
    host& one = at(index);
    member_state& m = members_[index];
    auto same_process = [&m, life = m.life] { return m.life == life; };
    disturb(for_ms);
    switch (kind) {
        case area_step_kind::kill: return take_down(index, false, for_ms);
        case area_step_kind::power_cut:
            if (random.chance(0.3)) write_in_haste(index, random);
            return take_down(index, true, for_ms);
        case area_step_kind::blackout:
            for (std::size_t i = 0; i < members_.size(); ++i)
                take_down(i, true, random.between(0, for_ms));
            return;
        case area_step_kind::stop: stop(index); return plan_start(index, for_ms);
        case area_step_kind::io_error:
            if (!one.disk_fault())
                one.set_disk_fault(sim_fault{random.below(20), errc::io_failed, true});
            return;
        case area_step_kind::disk_full:
            if (one.disk_fault()) return;
            one.set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
            m.disk_full = true;
            return after_ms(for_ms, [this, &one, &m, same_process] {
                if (!same_process() || !std::exchange(m.disk_full, false)) return;
                one.set_disk_fault(std::nullopt);
                m.full_until_ms = cluster_.now_ms() + space_found_ms;
            });
        case area_step_kind::pause:
            if (one.disk_fault() || cluster_.now_ms() <= m.full_until_ms) return;
            one.pause();
            return after_ms(for_ms, [&one, same_process] {
                if (same_process() && one.paused()) one.resume();
            });
        case area_step_kind::partition: return partition(for_ms, random);
        case area_step_kind::cut: {
            const std::string& other = at(random.below(members_.size())).name();
            if (random.chance(0.6)) return cluster_.network().cut(one.name(), other);
            if (random.chance(0.5)) return cluster_.network().silence(one.name(), other);
            return cluster_.network().close_late(one.name(), other, for_ms % 3'000);
        }
        case area_step_kind::trouble_at_news: trouble_at_news_ = true; return;
        case area_step_kind::lose_disk: return lose_disk(index, random);
        case area_step_kind::put_back: return put_back(index, for_ms);
        default: return;
    }
}

// The writes come between the tasks that the earlier ones have caused, as those of other threads do.
void area_world::write_in_haste(std::size_t index, random_generator& random) {
    for (std::int64_t left = random.between(2, 6); left > 0 && at(index).active(); --left) {
        write(index, 1 + random.below(2), random);
        sim_timeline& all = cluster_.timeline();
        all.run_until({all.now().ns + random.between(0, left == 1 ? 30'000 : 4'000)});
    }
}

void area_world::disturb(std::int64_t for_ms) {
    calm_from_ms_ = std::max(calm_from_ms_ + 1, cluster_.now_ms() + for_ms + links_mend_ms);
}

void area_world::partition(std::int64_t for_ms, random_generator& random) {
    auto how = random.chance(0.4) ? sim_partition::stall : sim_partition::lose;
    std::vector<bool> inside;
    for (std::size_t i = 0; i < members_.size(); ++i) inside.push_back(random.chance(0.5));
    for (std::size_t a = 0; a < members_.size(); ++a) {
        for (std::size_t b = 0; b < members_.size(); ++b) {
            if (inside[a] == inside[b]) continue;
            cluster_.network().partition(at(a).name(), at(b).name(), how);
            after_ms(for_ms, [this, a, b] { cluster_.network().heal(at(a).name(), at(b).name()); });
        }
    }
}

// Timers of earlier partitions may bring a link back sooner.
void area_world::cut_off(const std::vector<std::size_t>& group, std::int64_t for_ms) {
    disturb(for_ms);
    std::vector<std::string> names;
    names.reserve(group.size());
    for (std::size_t index : group) names.push_back(at(index).name());
    cluster_.partition(names, sim_partition::lose);
    after_ms(for_ms, [this, names] {
        for (const std::string& name : names) {
            for (const auto& other : cluster_.all()) {
                cluster_.network().heal(name, other->name());
                cluster_.network().heal(other->name(), name);
            }
        }
    });
}

// Processes.

void area_world::start(std::size_t index) {
    host& one = at(index);
    if (one.up() || members_[index].gone) return;
    note(one.name() + " starts");
    auto started = one.start();
    if (!started) return problem(one.name() + " does not start: " + to_string(started.error()));
    check_holdings(index);
    check_own_joints(index);
    if (!with_setting_.empty() && random_.chance(0.5))
        write_guarded(index, draw_held(index, random_));
    if (options_.has(feature::newcomers)) start_clients(index);
}

void area_world::plan_start(std::size_t index, std::int64_t ms) {
    disturb(ms);
    after_ms(ms, [this, index] { start(index); });
}

void area_world::take_down(std::size_t index, bool power_lost, std::int64_t for_ms) {
    if (!at(index).up()) return;
    note(at(index).name() + (power_lost ? " loses power" : " is killed"));
    ++members_[index].life;
    end_watches(index);
    at(index).kill(power_lost);
    end_process(index, false);
    plan_start(index, for_ms);
}

void area_world::stop(std::size_t index) {
    host& one = at(index);
    bool faulty = one.disk_fault() || cluster_.now_ms() <= members_[index].full_until_ms;
    ++members_[index].life;
    end_watches(index);
    auto stopped = one.stop();
    if (!stopped && !faulty) problem(one.name() + " does not stop: " + to_string(stopped.error()));
    end_process(index, stopped.has_value());
}

// What the process had only in its memory may be gone.
void area_world::end_process(std::size_t index, bool clean) {
    member_state& m = members_[index];
    at(index).set_disk_fault(std::nullopt);
    m.disk_full = false;
    m.full_until_ms = -1;
    for (std::size_t area = 0; area < model_.areas(); ++area) {
        holding& h = m.areas[area];
        if (clean) h.kept |= h.seen;
        h.durable = h.durable || (clean && h.is != tenure::none);
        h.seen = h.kept;
        h.here = h.refuses = false;
        for (std::size_t i = drawn_.full; i < members_.size() && m.full; ++i)
            held(i, area).wanted &= h.kept;
    }
    if (clean || at(index).options().sync == sync_policy::commit) return;
    tail_lost_ = true;
    for (joint_change& change :
         joints_) { // own changes leave such a member before they are durable
        if (change.origin != index || change.life + 1 != m.life) continue;
        std::size_t part = change.parts[0];
        change.may_be_half = change.may_be_half || !m.areas[model_.at(part).area].kept[part];
    }
}

void area_world::tick() {
    for (std::size_t i = 0; i < members_.size(); ++i) {
        if (!at(i).up() || !at(i).failed()) continue;
        std::int64_t for_ms = random_.between(0, 3'000);
        take_down(i, random_.chance(0.5), for_ms);
    }
}

// Somebody was just told that something is safe. That is the worst moment for the power to fail.
void area_world::on_news(std::size_t index) {
    if (!trouble_at_news_ || healed_ || !random_.chance(0.3)) return;
    trouble_at_news_ = false;
    after_ms(0, [this, index, everywhere = random_.chance(0.7)] {
        for (std::size_t i = 0; i < members_.size() && !healed_; ++i) {
            if (everywhere || i == index) take_down(i, true, random_.between(0, 2'000));
        }
    });
}

// Disks.

void area_world::forget_disk(std::size_t index) {
    member_state& m = members_[index];
    losses_.push_back({index, std::nullopt});
    setting_.losses.push_back({at(index).name(), cluster_.now_ms(), members_[index].full});
    m.wiped = true;
    model_.doubt_renewals();
    for (std::size_t area = 0; area < model_.areas(); ++area) {
        rights_in_doubt_.insert(area);
        holding& h = m.areas[area];
        h.seen = h.kept = h.own = h.wanted = {};
        h.since = model_.size();
        if (!m.full && area > 0) {
            h.is = tenure::none;
            h.durable = false;
        }
        for (std::size_t i = drawn_.full; i < members_.size() && m.full; ++i)
            held(i, area).wanted = {};
    }
    // The member may have been the only one with a part, as the origin or as a holder after a release.
    for (joint_change& change : joints_) {
        change.may_be_half = change.may_be_half || change.origin == index || m.full;
    }
}

// The member is gone for good, or begins anew with an empty disk.
void area_world::lose_disk(std::size_t index, random_generator& random) {
    host& one = at(index);
    member_state& m = members_[index];
    // Two empty members that join each other found another cluster. So all join one that keeps its disk.
    if (drawn_.plan && !keeper_) keeper_ = (index + 1) % members_.size();
    if (keeper_ == index) return;
    take_down(index, true, random.between(0, 3'000));
    forget_disk(index);
    m.gone = options_.one_disk_lost && (!m.full || drawn_.full > 1) && random.chance(0.7);
    if (m.gone) std::erase(setting_.offices, &one);
    note(one.name() + (m.gone ? " is gone for good" : " gets an empty disk"));
    one.replace_directory(std::make_unique<sim_directory>(fresh_facts(random.next()), one.name()));
    if (keeper_) one.options().join = {"sim:" + at(*keeper_).name()};
    // What was promised to survive the loss of one disk does so though others lose power with it.
    for (std::size_t other = 0; other < members_.size(); ++other) {
        if (random.chance(0.3)) take_down(other, true, random.between(0, 3'000));
    }
}

void area_world::put_back(std::size_t index, std::int64_t after) {
    std::shared_ptr<sim_directory> old = at(index).directory().copy(fresh_facts(random_.next()));
    for (std::int64_t turn = 0; devices_ && turn < 6; ++turn)
        after_ms(turn * after / 6, [this] {
            if (!healed_) devices_->work(random_);
        });
    after_ms(after, [this, index, old] {
        if (healed_) return;
        note(at(index).name() + " is put back to an older copy");
        take_down(index, true, random_.between(0, 1'000));
        forget_disk(index);
        at(index).replace_directory(old->copy(old->facts()));
    });
}

// A virtual machine goes back to a snapshot, and writes before it meets the others. They have what it lost,
// so the fork must heal by itself. Or one office was off meanwhile, takes the forked changes and builds on
// them: then an operator resets the member, and that office must follow.
void area_world::roll_back(std::size_t index, random_generator& random) {
    std::size_t keeper = (index + 1) % drawn_.full;
    std::size_t follower = (index + 2) % drawn_.full;
    bool spreads = drawn_.plan == plan_kind::mesh && !options_.reach &&
                   drawn_.full > (members_[index].full ? 2U : 1U) && !options_.one_disk_lost &&
                   random.chance(0.7);
    std::vector<std::size_t> side{index};
    auto write_some = [&](std::int64_t least) {
        for (std::int64_t left = random.between(least, 5); left > 0; --left) {
            std::size_t areas = 1 + random.below(4) / 3;
            write(side[random.below(side.size())], areas, random);
            run_ms(random.between(0, 300));
        }
    };
    heal();
    await_equal(false);
    if (!problems_.empty()) return;
    std::unique_ptr<sim_directory> snapshot =
        at(index).directory().copy(at(index).directory().facts());
    std::vector<holding> then = members_[index].areas;
    std::size_t joints_then = joints_.size();
    std::size_t writes_then = model_.size();
    if (spreads) stop(follower);
    write_some(2);
    spreads ? run_ms(10'000) : await_equal(false);
    check_events();
    if (!problems_.empty()) return;

    take_down(index, true, 0);
    at(index).directory().restore_in_place(*snapshot);
    note(at(index).name() + " is rolled back");
    setting_.losses.push_back({at(index).name(), cluster_.now_ms(), members_[index].full});
    for (std::size_t area = 0; area < model_.areas(); ++area) {
        rights_in_doubt_.insert(area);
        holding& h = held(index, area);
        h.kept &= then[area].kept;
        h.seen = h.kept;
        h.wanted = {};
    }
    if (members_[index].full && drawn_.full == 1) { // it may have been the only holder of a part
        for (joint_change& change : std::span(joints_).subspan(joints_then))
            change.may_be_half = true;
        // What it acknowledged as on one disk since the snapshot was on the disk that is put back.
        std::erase_if(promises_, [&](const area_promise& one) {
            return one.by == index && one.disks <= 1 && one.write >= writes_then;
        });
    }
    if (spreads) side.push_back(follower);
    std::int64_t forked_ms = wall_ms();
    rolled_back_.insert(side.begin(), side.end());
    std::int64_t apart_ms = spreads ? 6'000 : 2'000;
    cut_off(side, apart_ms);
    for (std::size_t one : side) {
        at(one).options().log_bytes_max =
            limits::log_bytes_max; // what is only state cannot be written again
        start(one);
    }
    if (spreads) run_ms(3'000);
    if (problems_.empty()) write_some(1);
    run_ms(random.between(0, 2 * apart_ms));
    if (random.chance(0.3)) take_down(index, random.chance(0.5), 0);
    run_ms(apart_ms);
    if (spreads) reset(index, keeper);
    await_equal(true);
    rolled_back_.clear();
    forks_.push_back({forked_ms, wall_ms()});
    for (std::string& one : check_reports(cluster_.all())) {
        if (one.find("digest.mismatch") == std::string::npos) fork_reports_.insert(std::move(one));
    }
    healed_ = false;
}

// An operator resets each area of the member that has not become equal.
void area_world::reset(std::size_t index, std::size_t keeper) {
    run_ms(links_mend_ms);
    // The plan may have moved the member's link. Then the operator takes the peer that the status names.
    std::string from = at(keeper).name();
    std::vector<peer_status> peers = at(index)->status().value().peers;
    auto blocked = std::ranges::find(peers, peer_state::blocked, &peer_status::state);
    if (std::ranges::count(peers, from, &peer_status::name) == 0 && blocked != peers.end())
        from = blocked->name;
    // Or its only link is with the office that has followed it. Then that office is reset.
    if (std::ranges::count(peers, from, &peer_status::name) == 0) index = *rolled_back_.begin();
    for (std::size_t area = 0; area < model_.areas() && problems_.empty(); ++area) {
        if (held(index, area).is != tenure::held || unsettled(area).empty()) continue;
        run_ms(3'000); // the look has opened the area, and it links
        auto answer = std::make_shared<std::optional<result<reset_summary>>>();
        // A metered member may have taken the forked changes as a difference, so that no log has them.
        bool is_metered = at(index).options().line == line_kind::metered;
        at(index)
            ->area(model_.name(area))
            .reset({.from = from, .accept_loss = is_metered},
                   [answer](result<reset_summary> done) { *answer = std::move(done); });
        (void)cluster_.run_until([&] { return answer->has_value(); });
        ++counts_["reset"];
        if (*answer && **answer) continue;
        problem(place(index, area) +
                " cannot be reset: " + (*answer ? to_string((*answer)->error()) : "no answer"));
    }
}

// No member has anything that shows the archive to be its cluster's. An operator starts anew, as advised.
void area_world::give_up_lost_cluster() {
    for (std::size_t office = 0; office < drawn_.full; ++office) {
        if (members_[office].gone || !at(office)->status().value().awaits_restore) continue;
        auto has_kept_disk = [](const member_state& m) { return m.full && !m.wiped; };
        if (std::ranges::any_of(members_, has_kept_disk))
            return problem(at(office).name() + " asks for a restore, and an office has the data");
        stop(office);
        at(office).options().new_cluster = true;
        start(office);
        at(office).options().new_cluster = false;
        settle();
    }
}

void area_world::heal() {
    note("all is healed");
    healed_ = true;
    cluster_.network().heal_all();
    if (store_) store_->unreachable = false;
    for (std::size_t i = 0; i < members_.size(); ++i) {
        host& one = at(i);
        if (one.paused()) one.resume();
        if (one.disk_fault() && !members_[i].disk_full) take_down(i, random_.chance(0.5), 0);
        one.set_disk_fault(std::nullopt);
        members_[i].disk_full = false;
        start(i);
    }
    if (devices_) devices_->start_all();
}

} // namespace weft::sim
