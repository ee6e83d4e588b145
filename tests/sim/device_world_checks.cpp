// What must hold in a device_world.
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/device_world.hpp"

#include <algorithm>

namespace weft::sim {
namespace {

// -1 if it cannot be read.
std::int64_t counted_at(host& at, const std::string& area, const std::string& key) {
    return at->area(area).counter(key).read().value_or(-1);
}

bool waits_in(host& device, const std::string& area) {
    return std::ranges::count(device->status()->device->waits, area, &device_wait::area) > 0;
}

} // namespace

void device_world::problem(const std::string& area, const std::string& text) {
    problems_.push_back((area == roaming_liar::own_area ? "in the liar's area: " : "harm: ") +
                        text + (area.empty() ? "" : ", in '" + area + "'"));
    note(problems_.back());
}

void device_world::check_ids() {
    for (host* one : members_) {
        for (const std::string area : {"", "prices", "shared", "own:0"}) {
            auto status = one->up() ? (*one)->area(area).status() : fail(errc::closed, "");
            // An id that has written nothing is not kept when its area closes.
            if (!status || status->vector.at(status->id) == 0) continue;
            if (ids_.try_emplace({one, area}, status->id).first->second != status->id)
                problem(area, one->name() + " took a new id while it ran");
        }
    }
}

void device_world::check_events() {
    const std::string of_wild = "area '" + std::string(roaming_liar::own_area) + "'";
    for (const auto& one : world_.all()) {
        const bool is_member = std::ranges::count(members_, one.get()) > 0;
        for (const log_event& event : one->events()) {
            if (event.what == "device.misbehaved" && !event.text.starts_with("device/liar"))
                problem("", one->name() + " blames an honest device: " + event.text);
            bool is_trouble = event.what == "digest.mismatch" || event.what == "session.blocked" ||
                              event.what == "reset.needed" ||
                              (is_member && event.what == "reset.done");
            if (is_trouble && event.text.find(of_wild) == std::string::npos)
                problem("",
                        one->name() + " reports " + std::string(event.what) + ": " + event.text);
        }
    }
    auto wild = driver_of((*members_.front())->area(roaming_liar::own_area)).with_core([](core& c) {
        std::uint64_t out = 0;
        for (const auto& e : c.applied().entries())
            out += c.data.history.member_of(e.replica) == "device/liar" ? e.counter : 0;
        return out;
    });
    counts_["operations of the liar"] = wild;
}

std::vector<host*> device_world::holders_of(const std::string& area, bool with_devices) const {
    std::vector<host*> out = members_;
    for (host* one : devices_) {
        if (with_devices && grants_.at(one->name()).may_read(area)) out.push_back(one);
    }
    return out;
}

bool device_world::are_equal(const std::string& area, bool with_devices) const {
    auto first = (*members_.front())->area(area).status();
    return first && std::ranges::all_of(holders_of(area, with_devices), [&](host* one) {
               auto status = (*one)->area(area).status();
               return status && status->vector == first->vector && status->digest == first->digest;
           });
}

void device_world::await_equal(const std::string& area, bool with_devices) {
    for (int waited_s = 0; waited_s < 300; ++waited_s) {
        if (are_equal(area, with_devices)) return;
        world_.run_ms(1'000);
    }
    for (host* one : holders_of(area, with_devices)) {
        auto status = (*one)->area(area).status();
        note(one->name() + " has " +
             (status ? to_string(status->vector) + " " + to_string(status->digest)
                     : to_string(status.error())));
    }
    problem(area,
            with_devices ? "members and devices stay different" : "the members stay different");
}

std::set<std::string> device_world::listed_keys(host& at, const std::string& area) {
    auto answer = std::make_shared<std::optional<result<std::vector<void_change>>>>();
    at->area(area).void_changes(
        [answer](result<std::vector<void_change>> all) { *answer = std::move(all); });
    (void)world_.run_until([&] { return answer->has_value(); });
    std::set<std::string> out;
    for (const void_change& change : answer->value().value_or(std::vector<void_change>())) {
        for (const object_change& one : change.objects) out.insert(one.key);
    }
    return out;
}

void device_world::check_writes(const std::string& area) {
    std::map<host*, std::set<std::string>> listed;
    std::set<std::string> listed_at_members;
    for (host* one : holders_of(area, true)) listed[one] = listed_keys(*one, area);
    for (host* one : members_) listed_at_members.insert(listed[one].begin(), listed[one].end());
    host& member = *members_.back();
    std::int64_t sum = 0;
    for (const write& one : writes_) {
        if (one.area != area) continue;
        const std::int64_t count = counted_at(member, area, one.key);
        const std::string what = one.key + " of " + one.by->name();
        const bool is_listed = listed[one.by].contains(one.key);
        sum += count;
        if (count != 0 && count != 1)
            return problem(area, what + " counts " + std::to_string(count));
        // A device that has lost its grant cannot know that a change has arrived.
        const bool is_device = grants_.contains(one.by->name());
        if (count == 1 && is_listed && (!is_device || counted_at(*one.by, area, one.key) == 1))
            return problem(area, what + " is there, and is listed");
        if (count == 1 || !one.acknowledged || is_listed || listed_at_members.contains(one.key))
            continue;
        if (is_device && counted_at(*one.by, area, one.key) == 1 && waits_in(*one.by, area)) {
            ++counts_["waited at the end"];
        } else if (area != roaming_liar::own_area || !counts_.contains("resets with loss")) {
            return problem(
                area, what + " was acknowledged, and is neither there, nor waits, nor is listed");
        }
    }
    if (std::int64_t read = counted_at(member, area, "sum"); read != sum)
        problem(area,
                "the sum is " + std::to_string(read) + " for " + std::to_string(sum) + " writes");
}

} // namespace weft::sim
