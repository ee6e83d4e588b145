#include "replica/cluster/old_readers.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <ranges>

namespace weft {
namespace {

// The pause between two readings of the devices grows with their number.
constexpr std::size_t devices_read_per_ms = 10;

bool is_unmet_peer(const peer_entry& p) { return p.configured && !p.listed && !p.met; }

} // namespace

bool level_blockers::hold_back(const std::string& area) const {
    if (awaits_state || !members.empty()) return true;
    if (area.empty() || devices.empty()) return false;
    return std::ranges::any_of(devices,
                               [&](const device& one) { return one.grants.may_read(area); }) ||
           !of_all_devices.may_read(area);
}

std::vector<std::string> level_blockers::names() const {
    std::vector<std::string> out(members.begin(), members.end());
    constexpr std::size_t named_devices_max = 100;
    for (const device& one : devices | std::views::take(named_devices_max)) out.push_back(one.name);
    return out;
}

old_readers::old_readers(const engine_options& options, step_context& step,
                         const member_formats& formats, history& history,
                         const initial_sync& initial_sync, local_changes& changes,
                         const membership& membership, const peers& peers,
                         const member_registration& registration)
    : options_(options), step_(step), formats_(formats), history_(history),
      initial_sync_(initial_sync), changes_(changes), membership_(membership), peers_(peers),
      registration_(registration) {}

bool old_readers::hear_device(const std::string& token_hash, std::uint32_t level) {
    const bool was_unstored = unstored_.erase(token_hash) > 0;
    const bool differs = is_old_device(history_.state(), token_hash) != (level < format_level);
    if (differs) unstored_[token_hash] = level;
    are_devices_stale_ = are_devices_stale_ || differs || was_unstored;
    return differs || was_unstored;
}

void old_readers::tick() {
    if (options_.is_device()) return;
    if (!unstored_.empty()) store_device_levels();
    const std::tuple now{formats_.news(), membership_.news(),
                         std::count_if(peers_.begin(), peers_.end(), is_unmet_peer),
                         initial_sync_.awaits()};
    if (std::get<1>(now) != std::get<1>(looked_at_)) are_devices_stale_ = true;
    const bool reads_devices = are_devices_stale_ && step_.now >= reads_devices_at_;
    if (std::exchange(looked_at_, now) == now && !reads_devices) return;
    level_blockers fresh = *current_;
    fresh.members = find_members();
    fresh.awaits_state = initial_sync_.awaits();
    if (reads_devices) read_devices(fresh);
    if (fresh == *current_) return;
    current_ = std::make_shared<const level_blockers>(std::move(fresh));
    ++news_;
}

instant old_readers::due() const {
    if (options_.is_device() || !are_devices_stale_) return instant::never();
    return std::max(step_.now, reads_devices_at_);
}

// Until a level is stored, it counts only at this member.
void old_readers::store_device_levels() {
    if (options_.read_only || step_.now < registration_.writes_from()) return;
    const auto stored = changes_.make(step_.wall_ms, [&] {
        result<void> done;
        for (const auto& [token_hash, level] : unstored_) {
            if (done)
                done =
                    changes_.write_reserved(access_key, write_of_device_level(token_hash, level));
        }
        return done;
    });
    if (stored) unstored_.clear();
}

std::set<std::string> old_readers::find_members() const {
    std::set<std::string> out;
    const std::vector<std::string> counted = formats_.counted();
    const catalogue& list = membership_.listed();
    out.insert(counted.begin(), counted.end());
    for (const listed_member& one : list.members) out.insert(one.what.name);
    std::erase_if(out, [&](const std::string& name) {
        return formats_.reads(name, format_level) || list.is_gone(name);
    });
    for (const peer_entry& p : peers_) {
        if (is_unmet_peer(p)) out.insert(p.shown_name());
    }
    if (!list.exists && counted.empty() && !options_.new_cluster)
        out.insert(options_.join.begin(), options_.join.end());
    return out;
}

void old_readers::read_devices(level_blockers& into) {
    const std::vector<listed_device> all = devices_in(history_.state(), {});
    are_devices_stale_ = false;
    reads_devices_at_ =
        step_.now.after_ms(static_cast<std::int64_t>(all.size() / devices_read_per_ms));
    into.devices.clear();
    into.writers.clear();
    for (const listed_device& one : all) {
        if (!one.settings.grants.write.empty())
            into.writers.push_back(
                {std::string(device_name_prefix) + one.name, {.write = one.settings.grants.write}});
        const auto stated = unstored_.find(one.token_hash);
        if (stated == unstored_.end() ? is_old_device(history_.state(), one.token_hash)
                                      : stated->second < format_level)
            into.devices.push_back(
                {std::string(device_name_prefix) + one.name, one.settings.grants});
    }
    into.of_all_devices = {};
    if (into.devices.empty()) return;
    for (const listed_device& one : all) {
        into.of_all_devices.read.append_range(one.settings.grants.read);
        into.of_all_devices.read.append_range(one.settings.grants.write);
    }
}

} // namespace weft
