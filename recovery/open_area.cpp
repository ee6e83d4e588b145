#include "recovery/open_area.hpp"

#include "recovery/archive/area_archiver.hpp"
#include "recovery/archive/full_members.hpp"
#include "recovery/archive/revert.hpp"
#include "recovery/disk/volume.hpp"
#include "recovery/replay.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/history/unmatched_rules.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

constexpr std::string_view all_areas = "*";
// In the member's own directory of the volume. It is empty, and says that the member is partial.
constexpr std::string_view partial_name = "partial.weft";

// An area's log is kept for members that are away. A member has many areas.
constexpr std::uint64_t area_log_bytes_max = 64U << 20U;

using rule_names = std::set<std::string, std::less<>>;

// The parts of the environment that an area has of its own.
class area_environment final : public time_source, public event_sink {
public:
    // `unmatched` has the rules of which some area has said that they do not apply.
    area_environment(const env& member, area_opening& how, std::shared_ptr<rule_names> unmatched)
        : files(std::move(how.files)), time_(member.time), events_(member.events), name_(how.name),
          all_(how.all), unmatched_(std::move(unmatched)) {}

    instant now() override { return time_.now(); }
    std::uint64_t wall_ms() override { return all_->view().wall_ms_of_areas(time_); }

    // Areas open, link and take snapshots all the time: that is not worth telling.
    void on(const log_event& event) override {
        constexpr std::array routine = {"session.", "identity.", "snapshot.", "state.",
                                        "transfer."};
        auto begins = [&](std::string_view with) { return event.what.starts_with(with); };
        bool is_routine =
            event.level <= severity::info && std::any_of(routine.begin(), routine.end(), begins);
        if (is_routine || event.what == "disk.space") return; // the area_set tells of the disk once
        if (event.what == unmatched_rule_event &&
            !unmatched_->emplace(subject_of_unmatched(event.text)).second)
            return;
        events_.on({event.level, event.what, "area '" + name_ + "': " + event.text});
    }

    std::unique_ptr<disk> files;

private:
    time_source& time_;
    event_sink& events_;
    std::string name_;
    std::shared_ptr<area_set> all_;
    std::shared_ptr<rule_names> unmatched_;
};

// What all areas have of the member's options. The member's core links and votes.
engine_options options_of_areas(engine_options options) {
    options.listen = options.peers = options.join = {};
    options.listen_devices = options.advertise_devices = {};
    options.advertise.clear();
    options.advertise_also.clear();
    options.invitation.clear();
    options.tls = {};
    options.rejoin = false;
    options.backups = {};
    options.conflict_rules = {}; // each opening brings those that are in force
    options.snapshot_interval_ms = 0;
    options.log_segment_bytes = std::min(options.log_segment_bytes, area_segment_bytes);
    options.log_bytes_max = std::min(options.log_bytes_max, area_log_bytes_max);
    if (options.is_partial()) options.hold = {""};
    return options;
}

result<std::shared_ptr<driver>> open_area(const replica_home& member, engine_options options,
                                          area_opening how, std::shared_ptr<rule_names> unmatched) {
    options.area = how.name;
    options.conflict_rules = std::move(how.conflict_rules);
    options.cluster = cluster_of_area(options.cluster, how.name);
    auto environment = std::make_shared<area_environment>(member.doors, how, std::move(unmatched));
    auto stop_member = [weak = how.all->member().weak_from_this()](const error& why) {
        if (auto common = weak.lock()) common->fatal(why);
    };
    replica_home home{
        {*environment, member.doors.random, *environment->files, member.doors.run, *environment},
        member.transports,
        stop_member,
        member.archive};
    auto engine =
        open_engine(std::move(home), std::move(options),
                    {environment, std::move(how.all), how.expects_state, how.copied, how.cut});
    if (!engine) return engine;
    std::shared_ptr<engine_port> port = host_of(**engine).port().shared();
    resume_revert(port);
    if (member.archive.areas) member.archive.areas->add(port);
    return engine;
}

// Decides whether the member is partial, and has the directory remember it.
result<void> settle_hold(area_store& store, engine_options& options, const std::string& place) {
    auto own = store.directory("");
    bool was_partial = own->open(partial_name).has_value();
    if (options.new_cluster) (void)own->remove(promoted_name); // if it is there
    if (options.hold == std::vector<std::string>{std::string(all_areas)}) {
        options.hold.clear();
        if (!was_partial) return {};
        if (auto removed = own->remove(partial_name); !removed) return removed;
        return write_whole(*own, promoted_name, {});
    }
    if (was_partial) options.hold.emplace_back();
    if (options.is_partial() && !options.archive.url.empty())
        return fail(only_full_members(options.name, "archive"));
    if (options.is_partial() && options.backups.every_ms != 0)
        return fail(only_full_members(options.name, "make backups"));
    if (options.is_partial() && !options.listen_devices.empty())
        return fail(only_full_members(options.name, "serve devices"));
    if (was_partial || !options.is_partial()) return {};
    for (const std::string& name : store.names()) {
        if (name.empty()) continue;
        return fail(errc::invalid_argument,
                    place + " is the directory of a full member, and holds areas such as '" + name +
                        "'. Others rely on it for all areas: start it without --hold, or start the "
                        "partial member in an empty directory");
    }
    return note_partial(store);
}

} // namespace

result<void> note_partial(area_store& store) {
    return write_whole(*store.directory(""), partial_name, {});
}

result<void> check_hold(const engine_options& options) {
    if (options.hold.size() == 1 && options.hold.front() == all_areas) return {};
    for (const std::string& name : options.hold) {
        auto good = name.empty() ? result<void>() : check_area_name(name);
        if (!good) return fail(good.error().code, "hold '" + name + "': " + good.error().detail);
    }
    return {};
}

result<std::shared_ptr<local_member>> open_member(const replica_home& home, engine_options& options,
                                                  const version_vector& common, bool copied) {
    env environment = home.doors;
    volume_options how{.cluster = options.cluster,
                       .common = common,
                       .copied = copied,
                       .skipped_bytes_min = worth_skipping_bytes(options),
                       .budget = options.disk};
    // The reserve of the disk has to hold the copies of one segment.
    if (options.disk->is_known())
        how.segment_bytes = std::min(how.segment_bytes, options.disk->base_bytes() / 2);
    auto store = open_volume(environment, how);
    if (!store) return fail(store.error());
    if (auto settled = settle_hold(**store, options, environment.files.place()); !settled) {
        (*store)->abandon();
        return fail(settled.error());
    }
    if (options.attachment_cache_bytes > 0 && !options.attachments_on_demand) {
        (*store)->abandon();
        return fail(errc::invalid_argument,
                    "--attachment-cache-bytes needs --attachments-on-demand, or dropped files "
                    "would be fetched again");
    }
    if (options.attachments_on_demand && !options.is_partial()) {
        (*store)->abandon();
        return fail(
            errc::invalid_argument,
            "--attachments-on-demand is for partial members and devices: a full member keeps "
            "all attachments, and others rely on that");
    }
    return std::make_shared<local_member>(
        std::move(*store),
        [home, of_areas = options_of_areas(options),
         unmatched = std::make_shared<rule_names>()](area_opening opening) {
            return open_area(home, of_areas, std::move(opening), unmatched);
        },
        home.transports, device_entrance{home.device_transports, home.device_pin},
        home.archive.make_worker);
}

} // namespace weft
