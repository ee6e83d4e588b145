#pragma once
#include "clock/wall_correction.hpp"
#include "replica/areas/area_ties.hpp"
#include "replica/cluster/area_holders.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace weft {

class core;

// What the areas of a member know of the common area's core. It is a copy, so that they need not take that
// core's lock. Loop thread only, except where a comment says otherwise.
class member_view {
public:
    // After each step of the common area. Returns whether anything has changed but `awaited_writes` and
    // attachments; then the view is stale.
    [[nodiscard]] bool on_step(const core_glance& glance, time_source& time);
    // A partial member has offered all its areas.
    void on_all_offered(const std::string& name);
    // Whether links or members may have changed since `refresh`.
    [[nodiscard]] bool is_stale() const { return is_stale_; }
    // Reads the locked core. Returns the members as the areas see them.
    [[nodiscard]] member_circle refresh(core& common);

    [[nodiscard]] const core_glance& glance() const { return last_; }
    // Whether the common area awaits its first state.
    [[nodiscard]] bool awaits() const { return last_.awaits; }
    // The listed partial members that have not offered all their areas yet.
    [[nodiscard]] const std::set<std::string>& unoffered() const { return unoffered_; }
    [[nodiscard]] bool lacks_offers() const { return !unoffered_.empty(); }
    // Whether the list of members has a full member beside this one.
    [[nodiscard]] bool lists_full_peer() const { return lists_full_peer_; }

    // What the open areas were given last. Each `publish` call brings one value up to date, and returns
    // whether it has changed: then the caller passes it on to the areas.
    [[nodiscard]] bool published_awaits() const { return published_awaits_; }
    [[nodiscard]] bool publish_awaits();
    [[nodiscard]] std::int64_t published_offset_ms() const { return published_offset_ms_; }
    [[nodiscard]] bool publish_offset();

    // From any thread: whether the member knows that it was removed.
    [[nodiscard]] bool is_removed() const { return is_removed_.load(std::memory_order_relaxed); }
    // From any thread: true once a second at most.
    [[nodiscard]] bool may_warn_of_removal(instant now) {
        std::int64_t second = now.ms_since({}) / 1'000;
        return removal_warned_s_.exchange(second) != second;
    }
    // From any thread: the wall clock of the areas. Only the common area compares clocks with other replicas.
    [[nodiscard]] std::uint64_t wall_ms_of_areas(time_source& time) const;
    // Null unless this replica is a device. It is made before any area opens.
    [[nodiscard]] device_clock* clock_of_device() {
        return device_clock_ ? &*device_clock_ : nullptr;
    }
    device_clock& make_clock_of_device() { return device_clock_.emplace(); }

    // The devices that may write in that area, by name. Reads the locked core.
    [[nodiscard]] std::vector<std::string> devices_writing(core& common, const std::string& area,
                                                           std::size_t count_max = SIZE_MAX);

private:
    core_glance last_;
    bool is_stale_ = true;
    std::map<std::string, bool> is_full_; // of peers that sent a Hello, by name
    std::shared_ptr<std::set<std::string>> offered_all_ = std::make_shared<std::set<std::string>>();
    std::set<std::string> unoffered_;
    bool lists_full_peer_ = false;
    bool published_awaits_ = false;
    std::int64_t published_offset_ms_ = 0; // of the areas' clocks

    std::atomic<bool> is_removed_{false};
    std::atomic<std::int64_t> removal_warned_s_{-1};
    wall_correction clock_behind_; // as in core_glance
    std::optional<device_clock> device_clock_;
    // The names of devices by their grants to write, and the membership::news of when they were read.
    std::multimap<std::string, std::string> writers_;
    std::optional<std::uint64_t> writers_news_;
};

} // namespace weft
