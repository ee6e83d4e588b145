#include "tests/sim/device_workload.hpp"

#include "replica/state/heal_obstacle.hpp"

#include <algorithm>
#include <set>

namespace weft::sim {
namespace {

constexpr std::int64_t devices_linked_ms = 60'000;

std::string counter_of(std::size_t write) { return "sale" + std::to_string(write); }
std::string row_of(std::size_t write) { return "row" + std::to_string(write); }

// All members see grants, and gateways must not hear the names of areas. So a grant has only a prefix.
std::string pattern_of(const std::string& area) { return area.substr(0, area.find(':') + 1) + "*"; }
device_grants grants_for(const std::vector<std::string>& areas) {
    device_grants out;
    for (const std::string& area : areas) out.write.push_back(pattern_of(area));
    return out;
}

// Nothing while the area cannot be read.
std::optional<std::int64_t> times_at(host& at, const std::string& area, std::size_t write) {
    auto read = at->area(area).counter(counter_of(write)).read();
    return read ? std::optional(*read) : std::nullopt;
}

// The wait of that area, or of the whole device.
std::optional<device_wait> wait_at(host& at, const std::string& area) {
    const replica_status now = at->status().value();
    for (const device_wait& one : now.device.value().waits) {
        if (one.area.empty() || one.area == area) return one;
    }
    return std::nullopt;
}

} // namespace

void device_workload::build(const world_options& options, random_generator random) {
    for (std::size_t i = 0; device& one : devices_) {
        replica_options how{.name = "tab" + std::to_string(i++)};
        how.sync = random.chance(0.7) ? sync_policy::commit : sync_policy::interval;
        how.dir_key = options.key_of(in_.cluster.all().size());
        how.cache_bytes = in_.cluster.all().front()->options().cache_bytes;
        one.machine = &in_.cluster.add(std::move(how), false);
        one.machine->on_event = [this, &one](const log_event& event) {
            if (event.what == "session.active") one.linked_ms = in_.cluster.now_ms();
            if (event.what == "device.healed") in_.count("healed areas");
            if (event.what == "device.healed" && in_.losses.empty())
                in_.problem(one.machine->name() + " heals, and nothing was lost");
            if (event.what == "changes.void" && !one.was_reset)
                in_.problem(one.machine->name() + " lists changes, and nobody has reset it");
            if (event.what == "reset.done") one.was_reset = true;
        };
        one.areas = {in_.areas[1], in_.areas[2 + random.below(in_.areas.size() - 2)]};
        const std::size_t first = random.below(in_.offices.size());
        one.doors = in_.offices[first]->options().listen_devices;
        if (in_.offices.size() > 1 && random.chance(0.5))
            one.doors.push_back(
                in_.offices[(first + 1) % in_.offices.size()]->options().listen_devices.front());
        invite(one);
    }
    in_.cluster.run_ms(3'000);
    start_all();
    in_.cluster.run_ms(3'000);
    hold_all();
    in_.cluster.run_ms(1'000);
}

void device_workload::invite(device& one) {
    auto made =
        (*in_.offices.front())->add_device(one.machine->name(), {grants_for(one.areas)}, one.doors);
    if (!made)
        return in_.problem(one.machine->name() + " cannot be added: " + to_string(made.error()));
    one.machine->options().invitation = made->invitation;
}

void device_workload::start(host& at) {
    if (at.up()) return;
    in_.note(at.name() + " starts");
    if (auto started = at.start(); !started)
        in_.problem(at.name() + " does not start: " + to_string(started.error()));
}

void device_workload::start_all() {
    for (const device& one : devices_) start(*one.machine);
}

void device_workload::hold_all() {
    for (const device& one : devices_) {
        for (const std::string& area : one.areas) {
            if (one.machine->up()) (void)(*one.machine)->hold(area);
        }
    }
}

// ---- steps

void device_workload::step(random_generator& random) {
    device& one = devices_.at(random.below(devices_.size()));
    const std::string& area = one.areas[random.below(one.areas.size())];
    host& at = *one.machine;
    if (!at.active()) return;
    (void)at->hold(area);
    // New work would hide that a device takes lost work for uploaded. So one of them rests after a loss.
    if (&one == &devices_.front() &&
        std::ranges::any_of(in_.losses, &workload_setting::disk_loss::is_of_office))
        return reset_waiting(one);
    const std::uint64_t choice = random.below(100);
    if (choice < 45) {
        write_in(at, area, random);
    } else if (choice < 60) {
        if (files_ != nullptr) files_->step(at, area, random);
    } else if (choice < 70) {
        cause_trouble(at, random);
    } else if (choice < 77) {
        change_grant(one, area, random);
    } else if (choice < 82) {
        release(one, area);
    } else if (choice < 92) {
        reset_waiting(one);
    }
    if (at.active() && random.chance(0.5)) check_uploaded(one);
}

void device_workload::work(random_generator& random) {
    const device& one = devices_.at(random.below(devices_.size()));
    if (!one.machine->active()) return;
    write_in(*one.machine, one.areas.front(), random);
    if (files_ != nullptr && random.chance(0.5))
        files_->step(*one.machine, one.areas.front(), random);
}

void device_workload::write_in(host& at, const std::string& area, random_generator& random) {
    const std::size_t number = writes_.size();
    write what{&at, area};
    for (std::size_t earlier = 0; earlier < number; ++earlier) {
        if (writes_[earlier].by == &at && random.chance(0.2) && times_at(at, area, earlier) == 1)
            what.deletes = earlier;
    }
    what.passes_listed = at->pending().value().void_changes > 0;
    const bool expires = random.chance(0.2);
    const auto end_ms =
        static_cast<std::int64_t>(sim_time(in_.cluster.timeline(), 0, 0).wall_ms()) +
        random.between(5'000, 60'000);
    auto made = at->area(area).transact([&](transaction& t) {
        (void)t.counter(counter_of(number)).increment();
        (void)t.mv_register<std::int64_t>(at.name()).set(static_cast<std::int64_t>(number));
        (void)(what.deletes ? t.remove(row_of(*what.deletes))
                            : t.map(row_of(number)).put("by", at.name()));
        if (!expires) return;
        (void)t.map("visit" + std::to_string(number)).put("by", at.name());
        (void)t.untyped("visit" + std::to_string(number)).expire_at(end_ms);
    });
    if (!made) return in_.note(at.name() + " is refused: " + to_string(made.error()));
    in_.note(at.name() + " writes " + counter_of(number) + " in " + area);
    in_.count("writes of devices");
    writes_.push_back(std::move(what));
    made->when(ack_level::disk(), 10'000, [this, number](const result<void>& done) {
        writes_[number].is_acknowledged = done.has_value();
    });
}

void device_workload::cause_trouble(host& at, random_generator& random) {
    constexpr std::int64_t skew_ms_max = 3 * std::int64_t{3'600'000};
    sim_timeline& timeline = in_.cluster.timeline();
    const instant end =
        timeline.now().after_ms(random.between(0, random.chance(0.2) ? 50'000 : 2'000));
    if (random.chance(0.4)) {
        in_.note(at.name() + " goes offline");
        in_.cluster.partition(std::array{at.name()},
                              random.chance(0.5) ? sim_partition::lose : sim_partition::stall);
        timeline.at(end, [this, &at] {
            for (const host* office : in_.offices) {
                in_.cluster.network().heal(at.name(), office->name());
                in_.cluster.network().heal(office->name(), at.name());
            }
        });
        return;
    }
    const std::int64_t skew_ms = random.chance(0.5) ? random.between(-skew_ms_max, skew_ms_max) : 0;
    in_.note(at.name() + " loses power, and its clock is off by " + std::to_string(skew_ms) +
             " ms");
    at.kill(true);
    at.set_skew_ms(skew_ms);
    timeline.at(end, [this, &at] { start(at); });
}

void device_workload::change_grant(const device& one, const std::string& area,
                                   random_generator& random) {
    host& office = *in_.offices[random.below(in_.offices.size())];
    const std::uint64_t choice = random.below(3);
    if (!office.active()) return;
    in_.note(office.name() + " lets " + one.machine->name() +
             std::array{" write ", " read ", " not use "}.at(choice) + area);
    (void)office->change_device(one.machine->name(), [&](device_settings& to) {
        to.grants = grants_for(one.areas);
        if (choice > 0) std::erase(to.grants.write, pattern_of(area));
        if (choice == 1) to.grants.read = {pattern_of(area)};
    });
}

// A power cut can swallow the answer.
void device_workload::release(const device& one, const std::string& area) {
    std::vector<std::size_t> handed;
    for (std::size_t i = 0; i < writes_.size(); ++i) {
        if (writes_[i].by != one.machine || writes_[i].area != area || writes_[i].handed_over_ms)
            continue;
        writes_[i].handed_over_ms = one.linked_ms;
        handed.push_back(i);
    }
    (*one.machine)
        ->release(area, 5'000,
                  [this, &one, area, handed, later = writes_.size()](const result<void>& done) {
                      in_.note(one.machine->name() + (done ? " has released " : " keeps ") + area);
                      // A write in the same instant as the request comes before the release.
                      for (std::size_t i = later; done && i < writes_.size(); ++i) {
                          auto has_it = [&](host* office) {
                              return office->active() && times_at(*office, area, i) == 1;
                          };
                          if (writes_[i].by == one.machine && writes_[i].area == area &&
                              std::ranges::any_of(in_.offices, has_it))
                              writes_[i].handed_over_ms = one.linked_ms;
                      }
                      if (done) return in_.count("released by devices");
                      for (std::size_t i : handed) writes_[i].handed_over_ms.reset();
                  });
}

// "After a restore" in docs/devices.md. A step acts on a device only if that says that its own work is at
// stake.
void device_workload::reset_waiting(device& one) {
    if (in_.losses.empty()) return;
    check_uploaded(one);
    for (host* office : in_.offices) {
        if (office->active()) (void)(*office)->resume_devices();
    }
    for (const std::string& area : one.areas) {
        const auto waits = wait_at(*one.machine, area);
        if (!waits || waits->area.empty()) continue;
        auto says = [&](heal_obstacle why) {
            return waits->why.detail.find(reason_of(why)) != std::string::npos;
        };
        using enum heal_obstacle;
        if (says(has_work_of_members) || says(has_work_of_devices)) accept_loss(one);
        if (!says(own_work_left_log) && !says(would_be_listed) && !says(follows_other_device))
            continue;
        one.was_reset = true;
        in_.note(one.machine->name() + " is reset in " + area + ": " + to_string(waits->why));
        (*one.machine)
            ->area(area)
            .reset({.accept_loss = true, .write_again = true},
                   [this, &one](const result<reset_summary>& done) {
                       if (!done &&
                           done.error().detail.find("--accept-own-loss") != std::string::npos)
                           one.may_wait = true;
                       done ? in_.count("resets of devices")
                            : in_.note("the reset fails: " + to_string(done.error()));
                   });
    }
}

void device_workload::accept_loss(const device& one) {
    auto office = std::ranges::find_if(in_.offices, &host::active);
    if (office == in_.offices.end()) return;
    in_.note((*office)->name() + " accepts the loss on " + one.machine->name());
    if ((**office)->resume_devices({.accept_loss = true, .devices = {one.machine->name()}}))
        in_.count("accepted losses");
}

// What members say of a device that may not heal yet.
void device_workload::follow_advice(device& one) {
    for (host* office : in_.offices) {
        std::string said;
        for (const device_status& seen :
             (*office)->devices(one.machine->name()).value_or(std::vector<device_status>())) {
            for (const device_wait& wait : seen.waits) said += wait.why.detail;
        }
        for (const auto& other : in_.cluster.all()) {
            if (said.find("'" + other->name() + "' may hold the area") == std::string::npos)
                continue;
            in_.note(office->name() + " gets a link with " + other->name());
            (void)(*office)->add_peer("sim:" + other->name());
        }
        const auto archive = (*office)->status().value().archive;
        if (said.find("an earlier cluster") != std::string::npos && archive &&
            archive->error.starts_with(to_string(errc::wrong_cluster)))
            one.may_wait = true;
    }
}

void device_workload::apply_remedies() {
    in_.note("the remedies for devices");
    for (device& one : devices_) {
        host& at = *one.machine;
        at.set_skew_ms(0);
        auto known = (*in_.offices.front())->change_device(at.name(), [&](device_settings& to) {
            to.grants = grants_for(one.areas);
        });
        if (known) continue;
        if (in_.losses.empty())
            return in_.problem(at.name() + " is not known: " + to_string(known.error()));
        (void)at.stop();
        const std::string before = at.options().invitation;
        invite(one);
        in_.count("invited again");
        if (at.start()) continue;
        one.may_wait = true;
        at.options().invitation =
            before; // members that have all lost their disks are another cluster
        start(at);
    }
    auto is_done = [](const device& one) {
        return (*one.machine)->pending().value().state == sync_state::idle &&
               !wait_at(*one.machine, one.areas[0]) && !wait_at(*one.machine, one.areas[1]);
    };
    for (int round = 0; round < 5; ++round) {
        const bool archive_has_more = std::ranges::any_of(in_.offices, [](host* office) {
            return !(*office)
                        ->status()
                        .value()
                        .archive.value_or(archive_status())
                        .only_there.empty();
        });
        for (device& one : devices_) {
            one.may_wait = one.may_wait || archive_has_more; // a second retry would count twice
            for (const std::string& area :
                 archive_has_more ? std::vector<std::string>() : one.areas)
                (*one.machine)->area(area).settle_void(void_action::retry, {}, [](const auto&) {});
            reset_waiting(one);
            if (round > 1) follow_advice(one);
        }
        in_.cluster.run_ms(devices_linked_ms);
        hold_all();
        in_.cluster.run_ms(15'000);
        for (const device& one : devices_) check_uploaded(one);
        if (std::ranges::all_of(devices_, is_done)) return;
    }
}

// ---- checks

void device_workload::check_uploaded(const device& one) {
    host& at = *one.machine;
    auto is_sound = [](const host* office) { return office->active() && !office->disk_fault(); };
    if (!at->pending().value().uploaded || in_.has_lost_disk(one.linked_ms) ||
        !std::ranges::all_of(in_.offices, is_sound))
        return;
    in_.count("uploaded");
    for (std::size_t i = 0; i < writes_.size(); ++i) {
        const std::string& area = writes_[i].area;
        if (writes_[i].by != &at || writes_[i].handed_over_ms || times_at(at, area, i) != 1)
            continue;
        if (std::ranges::all_of(in_.offices,
                                [&](host* office) { return times_at(*office, area, i) == 0; }))
            return in_.problem(at.name() + " says uploaded, and no office has " + counter_of(i));
    }
    for (const std::string& area : one.areas) {
        if (files_ != nullptr) files_->check_uploaded(at, area);
    }
}

std::vector<host*> device_workload::holders(const std::string& area) const {
    std::vector<host*> out;
    for (const device& one : devices_) {
        if (std::ranges::count(one.areas, area) > 0 && !wait_at(*one.machine, area))
            out.push_back(one.machine);
    }
    return out;
}

bool device_workload::waits_in(const std::string& area) const {
    return std::ranges::any_of(
        devices_, [&](const device& one) { return one.may_wait && wait_at(*one.machine, area); });
}

bool device_workload::asks_for_holders() const {
    return std::ranges::any_of(devices_, [](const device& one) {
        return one.may_wait && std::ranges::any_of(one.areas, [&](const std::string& area) {
                   const auto waits = wait_at(*one.machine, area);
                   return waits &&
                          waits->why.detail.find(reason_of(heal_obstacle::may_be_elsewhere)) !=
                              std::string::npos;
               });
    });
}

void device_workload::check_healed() {
    for (const device& one : devices_) {
        for (const std::string& area : one.areas) check_area(one, area);
        // A file of two parts takes many minutes on some links.
        for (int minutes = 0; minutes < 30; ++minutes) {
            const pending_status now = (*one.machine)->pending().value();
            const bool files_move =
                now.attachments > 0 || now.reason.find("still fetching") != std::string::npos;
            if (!files_move || now.state != sync_state::syncing) break;
            in_.cluster.run_ms(60'000);
        }
        const pending_status left = (*one.machine)->pending().value();
        const bool has_lost_file = left.changes == 0 && left.attachments == 1 &&
                                   files_ != nullptr && files_->is_about_lost_file(left.reason);
        if (!left.uploaded && !one.may_wait && !has_lost_file)
            in_.problem("in a healed world " + one.machine->name() + " has not uploaded " +
                        std::to_string(left.changes) + " changes and " +
                        std::to_string(left.attachments) + " files in " +
                        std::to_string(left.areas.size()) + " areas: " + left.reason);
    }
}

void device_workload::check_restore(host& copy, bool is_whole) {
    for (std::size_t i = 0; i < writes_.size(); ++i) {
        const std::int64_t times = times_at(copy, writes_[i].area, i).value_or(0);
        if (times > 1) return in_.problem("a restore counts " + counter_of(i) + " twice");
        if (is_whole && times == 0 && times_at(*in_.offices.front(), writes_[i].area, i) == 1)
            return in_.problem("a restore lacks " + counter_of(i) + ", which the offices have");
    }
}

void device_workload::check_area(const device& of, const std::string& area) {
    host& at = *of.machine;
    host& office = *in_.offices.front();
    const std::string place = area + " at " + at.name();
    const auto waits = wait_at(at, area);
    if (waits) {
        in_.count("waits of devices");
        for (host* member : in_.offices) {
            for (const device_status& seen :
                 (*member)->devices(at.name()).value_or(std::vector<device_status>())) {
                for (const device_wait& one : seen.waits)
                    in_.note(member->name() + " says: " + one.why.detail);
            }
        }
        (of.may_wait ? in_.note : in_.problem)("in a healed world " + place +
                                               " waits: " + to_string(waits->why));
    } else if (auto own = at->area(area).status();
               !own || own->digest != office->area(area).status().value().digest) {
        return in_.problem("in a healed world " + place +
                           " differs from the office, and does not wait");
    }
    std::set<std::string> listed;
    auto changes = awaited_in<std::vector<void_change>>(
        in_.cluster, [&](const auto& done) { at->area(area).void_changes(done); });
    for (const void_change& change : changes.value_or(std::vector<void_change>())) {
        for (const object_change& object : change.objects) listed.insert(object.key);
    }
    std::optional<std::int64_t> last;
    std::map<std::size_t, bool> has_row;
    for (std::size_t i = 0; i < writes_.size(); ++i) {
        const write& one = writes_[i];
        if (one.by != &at || one.area != area) continue;
        const std::int64_t times = times_at(office, area, i).value_or(0);
        if (times > 1) return in_.problem(counter_of(i) + " of " + place + " counts twice");
        if (std::ranges::any_of(
                devices_, [&](const device& any) { return times_at(*any.machine, area, i) > 1; }))
            return in_.problem("a device shows " + counter_of(i) + " twice");
        if (times == 1) has_row[one.deletes.value_or(i)] = !one.deletes;
        if (times == 1) last = static_cast<std::int64_t>(i);
        const bool is_kept =
            times == 1 || listed.contains(counter_of(i)) || (waits && times_at(at, area, i) == 1);
        if (one.is_acknowledged && !is_kept &&
            !(one.handed_over_ms && in_.has_lost_disk(*one.handed_over_ms)))
            return in_.problem(counter_of(i) + " is lost, which " + place + " acknowledged");
    }
    // A second retry of a listed change replaces what the device wrote meanwhile, as the manual says.
    auto passes_listed = [&](const write& one) {
        return one.by == &at && one.area == area && one.passes_listed;
    };
    if (std::ranges::any_of(writes_, passes_listed)) return;
    if (last &&
        std::ranges::count(office->area(area).mv_register<std::int64_t>(at.name()).get().value(),
                           *last) == 0)
        in_.problem("an earlier write of " + place + " has replaced its last one");
    for (auto [write_number, is_there] : has_row) {
        if (office->area(area).map(row_of(write_number)).names().value().empty() == is_there)
            in_.problem(row_of(write_number) + " of " + place +
                        (is_there ? " is missing" : " is back"));
    }
}

} // namespace weft::sim
