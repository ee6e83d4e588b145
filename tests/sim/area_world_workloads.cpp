#include "clock/time_text.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/api/compact.hpp"
#include "tests/sim/area_world.hpp"

#include <algorithm>

// Where attachments, devices and a revert meet a world with areas.
namespace weft::sim {

void area_world::begin_workloads() {
    for (std::size_t office = 0; office < drawn_.full; ++office)
        setting_.offices.push_back(&at(office));
    for (std::size_t area = 0; area < model_.areas(); ++area)
        setting_.areas.push_back(model_.name(area));
    if (!options_.has(feature::devices) || !problems_.empty()) return;
    devices_.emplace(setting_, options_.has(feature::attachments) ? &files_ : nullptr);
    devices_->build(options_, random_generator(drawn_.build_seed + 1));
}

// Nobody waits for it. The other checks show whether it has taken what somebody needs.
void area_world::compact(std::size_t index, std::uint64_t seed) {
    random_generator random(~seed);
    if (!random.chance(0.15)) return;
    host* one = &at(index);
    if (devices_ && random.chance(0.3)) one = &devices_->any(random);
    if (!one->active()) return;
    note(one->name() + " compacts");
    weft::compact(**one, [this, one](const result<compaction_report>& done) {
        if (done) return (void)++counts_["compacted"];
        const errc code = done.error().code;
        if (code != errc::closed && code != errc::outdated && code != errc::disk_full &&
            code != errc::io_failed)
            problem(one->name() + " cannot compact: " + to_string(done.error()));
    });
}

// An office has each own write of a gateway that says so.
void area_world::check_uploaded(std::size_t index, std::size_t area) {
    auto is_sound = [](const host* office) { return office->active() && !office->disk_fault(); };
    if (members_[index].full || !std::ranges::all_of(setting_.offices, is_sound) ||
        (!setting_.losses.empty() && cluster_.now_ms() < calm_from_ms_) ||
        !at(index)->pending().value_or(pending_status()).uploaded)
        return;
    ++counts_["uploaded"];
    write_set lacking = held(index, area).seen & held(index, area).own;
    for (std::size_t office = 0; office < drawn_.full; ++office) {
        if (auto has = look(office, area)) lacking &= ~has->writes;
    }
    if (lacking.any())
        problem(place(index, area) + " says uploaded, and no office has the writes " +
                tell_writes(lacking));
    files_.check_uploaded(at(index), model_.name(area));
}

void area_world::check_workloads() {
    if (devices_) {
        devices_->apply_remedies();
        if (problems_.empty()) await_equal(false);
        if (problems_.empty()) devices_->check_healed();
    }
    if (!options_.has(feature::attachments)) return;
    for (std::size_t area = 0; area < model_.areas() && problems_.empty(); ++area) {
        std::vector<host*> all;
        for (std::size_t index : holders(area)) all.push_back(&at(index));
        if (devices_)
            std::ranges::copy(devices_->holders(model_.name(area)), std::back_inserter(all));
        files_.check_healed(model_.name(area), all);
    }
}

// Those of the workloads that do not expire.
std::string area_world::lasting_keys(replica& area) {
    std::string out;
    for (const char* prefix : {"file", "row", "sale"}) {
        for (const std::string& key : area.keys(prefix).value_or(std::vector<std::string>()))
            out += key + " ";
    }
    return out;
}

// The model knows no revert, so no look follows. Before a time, the member was away, and may have taken a
// state.
void area_world::check_revert() {
    if (!options_.has(feature::revert)) return;
    run_ms(10'000);
    if (!restored_backups_.empty() && random_.chance(0.5)) {
        const restored_area& then = restored_backups_[random_.below(restored_backups_.size())];
        return revert_to(holders(then.area).front(), then);
    }
    const std::size_t area = random_.below(model_.areas());
    const std::vector<std::size_t> all = holders(area);
    const std::size_t index = all[random_.below(all.size())];
    auto write_some = [&] {
        for (int left = 20; left > 0; --left) {
            const std::size_t writer = all[random_.below(all.size())];
            auto part = draw_write(writer, area, false, random_);
            if (part) part->number = model_.size();
            if (part) (void)commit_parts(writer, {*part}, random_);
            run_ms(100);
        }
    };
    stop(index);
    write_some();
    start(index);
    await_equal(false);
    run_ms(15'000);
    replica opened = at(index)->area(model_.name(area));
    const restored_area then{time_text(static_cast<std::uint64_t>(wall_ms())), area,
                             content_of(opened), lasting_keys(opened)};
    run_ms(15'000);
    write_some();
    await_equal(false);
    if (problems_.empty()) revert_to(index, then);
}

// The stock cannot go back, and neither can a conflict that waited. Of a decided one, only one value does.
void area_world::revert_to(std::size_t index, const restored_area& then) {
    auto opened = at(index)->open_area(model_.name(then.area)).value();
    auto done = awaited_in<revert_report>(cluster_, [&](const auto& answer) {
        revert(*opened, {.all = true, .to = {then.moment}, .skip = true}, answer);
    });
    const std::string what = "the revert of " + model_.title(then.area) + " to " + then.moment;
    if (!done && done.error().code != errc::not_found && done.error().code != errc::dot_reused)
        return problem(what + " fails: " + to_string(done.error()));
    if (!done) return note(what + " is refused: " + to_string(done.error()));
    if (done->unseen_operations > 0 && !setting_.losses.empty() &&
        !then.moment.starts_with("backup"))
        return note(what + " says that the archive has more of that time than the member had");
    ++counts_["reverted"];
    if (lasting_keys(*opened) != then.keys)
        return problem(what + " leaves the keys " + lasting_keys(*opened) + "and not " + then.keys);
    area_content now = content_of(*opened);
    if (now.writes != then.content.writes)
        return problem(what + " differs from that moment in the writes " +
                       tell_writes(now.writes ^ then.content.writes));
    auto wanted = then.content.objects;
    for (const auto& [key, text] : now.objects) wanted.try_emplace(key);
    for (const auto& [key, text] : wanted) {
        const std::string& read = now.objects[key];
        auto names_its_values = [&](const std::string& one) {
            return one.starts_with("'" + key + "' (it held");
        };
        if (read == text || std::ranges::any_of(done->skipped_objects, names_its_values) ||
            (key.starts_with("note") && !read.empty() && text.find(read) != text.npos))
            continue;
        problem(what + ": " + key + " reads '" + read.substr(0, 80) + "', and then '" +
                text.substr(0, 80) + "'");
    }
}

} // namespace weft::sim
