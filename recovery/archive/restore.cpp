#include "recovery/archive/restore.hpp"

#include "base/format_level.hpp"
#include "base/system/files.hpp"
#include "base/unreadable_block.hpp"
#include "base/whole_characters.hpp"
#include "clock/hlc.hpp"
#include "clock/system_time.hpp"
#include "recovery/archive/area_moments.hpp"
#include "recovery/archive/attachment_restore.hpp"
#include "recovery/archive/ended_changes.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/new_cluster.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/patient_store.hpp"
#include "recovery/archive/restored_rules.hpp"
#include "recovery/archive/revoked_tokens.hpp"
#include "recovery/cache_budget.hpp"
#include "recovery/disk/encrypted_disk.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/disk/snapshot.hpp"
#include "recovery/disk/volume.hpp"
#include "recovery/disk/wal.hpp"
#include "recovery/scratch_blocks.hpp"
#include "replica/state/device_pause.hpp"
#include "replica/state/primary_copy.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/token_pause.hpp"
#include "replica/step/formats.hpp"
#include "replica/types/area_status.hpp"
#include "transport/asio_loop.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::string_view half_restored = "restore.weft";

// An empty directory, or one that was restored only half.
result<void> check_empty(disk& files) {
    auto names = files.list();
    if (!names) return fail(names.error());
    bool half = std::find(names->begin(), names->end(), half_restored) != names->end();
    auto other = std::find_if(names->begin(), names->end(), [&](const std::string& name) {
        return !half || !is_weft_file(name);
    });
    if (other == names->end()) return {};
    return fail(errc::invalid_argument,
                files.place() + ": '" + *other +
                    "' is there already; give a directory that is new or empty");
}

result<void> begin_writing(disk& files) {
    auto names = files.list();
    if (!names) return fail(names.error());
    if (std::find(names->begin(), names->end(), half_restored) == names->end()) {
        auto made = files.create(half_restored);
        if (!made) return fail(made.error());
        if (auto synced = (*made)->sync(); !synced) return synced;
        if (auto synced = files.sync_directory(); !synced) return synced;
    }
    for (const std::string& name : *names) {
        if (name == half_restored) continue;
        if (auto removed = files.remove(name); !removed) return removed;
    }
    return {};
}

state_image keep_prefixes(state_image image, const std::vector<std::string>& prefixes,
                          const paging& pages) {
    state_image out;
    job_pager pager(pages);
    out.header = std::move(image.header);
    auto wanted = [&](std::string_view key) {
        return is_reserved(key) ||
               std::any_of(prefixes.begin(), prefixes.end(),
                           [&](const std::string& p) { return key.starts_with(p); });
    };
    for (key_cursor at(image.objects); at; ++at) {
        std::string_view key = at->key.name();
        if (!wanted(key) || key == attachments_key) continue;
        pager.before_part(out.objects, key);
        if (at->key.type().kind != type_kind::expiry)
            (void)out.objects.put({key, at->key.type()}, object(at->value));
        if (image.objects.may_hold_expiries()) out.objects.put_moments(key, at.moments());
    }
    if (const object* table = image.objects.resident().find({attachments_key, {type_kind::map}})) {
        object needed = table_of_only(*table, all_referenced_hashes(out.objects));
        if (needed.live())
            (void)out.objects.put({attachments_key, {type_kind::map}}, std::move(needed));
    }
    out.header.objects = out.objects.objects();
    out.header.digest = out.objects.digest();
    return out;
}

// The newest id of a member: no other one follows it.
replica_id newest_id(const image_header& header, const std::string& member) {
    replica_id out{};
    for (const image_origin& o : header.origins) {
        bool followed =
            std::any_of(header.origins.begin(), header.origins.end(), [&](const image_origin& p) {
                return p.who.predecessor == o.id && p.who.member == member;
            });
        if (o.who.member == member && !followed) out = o.id;
    }
    return out;
}

// How many operations the archive has behind that vector.
std::uint64_t operations_beyond(const archive_reader& archive, const version_vector& upto) {
    std::uint64_t out = 0;
    for (const auto& [origin, packs] : archive.runs().all()) {
        std::uint64_t newest = packs.back().end - 1; // they are in the order of their ends
        out += newest - std::min(newest, upto.at(origin));
    }
    return out;
}

struct restored { // what the files of one area, or of the common one, are made of
    state_image image;
    identity who;
    bool replaces = false; // a member; else it is a new cluster
};

// The files of one area, or of the common one.
result<void> write_history(env environment, restored& what) {
    disk& files = environment.files;
    identity& who = what.who;

    if (auto written = write_snapshot_now(files, std::move(what.image)); !written) return written;
    if (!what.replaces) { // an empty log that ended well: so this replica owns the rights of all before it
        auto facts = files.facts();
        if (!facts) return fail(facts.error());
        who.where = *facts;
        auto log = open_wal(files, environment.run, environment.events,
                            {.cluster = who.cluster, .reserves_space = false},
                            [](log_index, const shared_bytes&) -> result<void> { return {}; });
        if (!log) return fail(log.error());
        if (auto started = (*log)->start(); !started) return started;
        if (auto closed = (*log)->close_clean(); !closed) return closed;
        who.durable = (*log)->durable_position();
        who.log_first = log_index{};
    }
    return store_identity(files, who);
}

result<void> check_options(const restore_options& o) {
    auto refuse = [](const char* why) { return fail(errc::invalid_argument, why); };
    if (!o.replace.empty() && !o.as_cluster.empty())
        return refuse("--replace and --as-cluster exclude each other: the first restores a member "
                      "of the same cluster, the second begins a new cluster");
    if (!o.replace.empty() && !o.when.is_latest())
        return refuse("--replace can only restore the latest state; to see older data, restore it "
                      "as a cluster of its own, without --replace");
    if (!o.replace.empty() && !o.prefixes.empty())
        return refuse("--replace must restore all keys; leave out --prefix");
    if (!o.areas.empty() && !o.without_areas.empty())
        return refuse("name the areas to restore, or those to leave out; not both");
    return {};
}

// One restore. The common area is rebuilt before anything is written. The other areas follow one by one, so
// that only one of them is in memory.
class restoration {
public:
    restoration(object_store& from, time_source& time, random_source& random,
                const restore_options& options, const progress_function& progress, paging pages)
        : whole_(with_parcels(from)), store_(*whole_), time_(time), random_(random),
          options_(options), progress_(progress), pages_(std::move(pages)), begun_(time.now()) {}

    result<void> prepare() {
        auto archive = archive_reader::open(store_);
        if (!archive) return fail(archive.error());
        about_ = archive->about();
        if (auto chosen = choose_areas(); !chosen) return chosen;
        name_cluster();
        auto moments = area_moments::of(store_, *archive, options_.when, time_.wall_ms());
        if (!moments) return fail(moments.error());
        moments_ = std::move(*moments);
        take_areas_of_backup();
        auto built = with_common_ ? rebuild_common(*archive) : leave_common_empty(*archive);
        if (!built) return fail(built.error());
        auto ruled = rule_history::of(store_);
        if (!ruled) return fail(ruled.error());
        rules_ = std::move(*ruled);
        rules_.add_backups(archive->backups());
        if (const primary_record had = read_primary(built->image.objects);
            had.group != 0 && !had.off)
            report_.former_primary = had.settings;
        report_.from = built->from;
        report_.upto = built->image.header.vector();
        for (const image_origin& o : built->image.header.origins) ++report_.writers[o.who.member];
        auto made = take("", *archive, std::move(*built));
        if (!made) return fail(made.error());
        common_ = std::move(*made);
        report_.devices = count_devices(common_.image.objects);
        if (!options_.keep_tokens ||
            !access_texts_in(common_.image.objects, paused_tokens_field).empty())
            report_.paused_tokens = count_access_tokens(common_.image.objects);
        report_.may_lack_members =
            common_.replaces && !read_catalogue(common_.image.objects).exists;
        report_.readable_ms = time_.now().ms_since(begun_);
        return areas_.empty() ? check_replaced() : result<void>{};
    }

    result<restore_report> only_read() {
        auto read = write_attachments("", common_, nullptr);
        if (read)
            read = each_area([this](const std::string& area, restored& what) {
                return write_attachments(area, what, nullptr);
            });
        if (read) read = settle_rules();
        if (!read) return fail(read.error());
        return std::move(report_);
    }

    // The file that marks the directory as half restored is removed last.
    result<restore_report> write(env environment) {
        disk& files = environment.files;
        auto lock = files.lock();
        if (!lock) return fail(lock.error());
        if (auto empty = check_empty(files); !empty) return fail(empty.error());
        if (progress_) progress_("writing the directory", 0, 0);
        auto written = begin_writing(files);
        if (written) written = write_areas(environment);
        if (written && common_.replaces) // it goes on with that archive
            written = keep_known_archive(files, store_.place(), about_.id);
        if (written && report_.devices > 0) written = write_pause(files, device_pause_file, "");
        if (written && report_.paused_tokens > 0 && !options_.keep_tokens)
            written = write_pause(files, token_pause_file,
                                  lines_covering_tokens(common_.image.objects, common_.replaces));
        if (written) written = write_attachments("", common_, &files);
        if (report_.may_lack_members) count_writers_of_areas();
        if (written) written = settle_rules();
        if (written) written = write_history(environment, common_);
        if (written) written = files.remove(half_restored);
        if (written) written = files.sync_directory();
        if (!written) return fail(written.error());
        report_.writable_ms = time_.now().ms_since(begun_);
        return std::move(report_);
    }

private:
    using area_function = std::function<result<void>(const std::string& area, restored&)>;

    // Without a list of members, only the lost identity named those that never wrote in the common area. Each
    // corrects this level when it links.
    void count_writers_of_areas() {
        std::set<std::string> all = writers_;
        all.insert(archiving_.begin(), archiving_.end());
        for (const std::string& name : all) {
            if (!name.empty() && !is_device_name(name) && !report_.writers.contains(name))
                common_.who.formats.push_back({name, peer_level_min, 1});
        }
    }

    result<void> choose_areas() {
        auto all = archived_areas(store_);
        if (!all) return fail(all.error());
        with_common_ = options_.areas.empty() || !options_.replace.empty();
        if (options_.areas.empty()) areas_ = *all;
        for (const std::string& area : options_.areas) {
            with_common_ = with_common_ || area.empty();
            if (area.empty() || std::find(areas_.begin(), areas_.end(), area) != areas_.end())
                continue;
            if (auto there = check_archived(store_, *all, area); !there) return there;
            areas_.push_back(area);
        }
        for (const std::string& area : options_.without_areas) {
            if (auto there = check_archived(store_, *all, area); !there) return there;
            std::erase(areas_, area);
        }
        return {};
    }

    // A backup knows its areas even if the archive has lost their names, or never had them.
    void take_areas_of_backup() {
        if (!moments_.backup() || !options_.areas.empty()) return;
        areas_.clear();
        const auto& without = options_.without_areas;
        for (const auto& [area, part] : *moments_.backup()) {
            if (std::find(without.begin(), without.end(), area) != without.end()) continue;
            if (part.name.empty()) {
                report_.unknown_areas.push_back(
                    area + ": the backup was made without it: " + part.left_out);
            } else {
                areas_.push_back(area);
            }
        }
    }

    void name_cluster() {
        report_.cluster = options_.replace.empty() ? options_.as_cluster : about_.cluster;
        if (!report_.cluster.empty()) return;
        report_.cluster =
            std::string(whole_characters(about_.cluster, limits::name_bytes_max - 14)) +
            "-restored-" + to_hex(random_.draw()).substr(0, 4);
    }

    result<rebuilt_state> rebuild_common(archive_reader& archive) {
        auto when = find_moment(archive, options_.when, time_.wall_ms());
        if (!when) return fail(when.error());
        auto built = rebuild(archive, *when, options_.when.is_latest(), {}, progress_, pages_);
        if (!built) return built;
        if (!options_.when.is_latest()) {
            report_.open = when->open;
            revoked_ = find_revoked_tokens(archive, built->image.objects);
            if (!revoked_.unknown.empty()) report_.open.push_back(revoked_.unknown);
        }
        auto complete = archive.complete_until(built->image.header.vector());
        if (!complete) return fail(complete.error());
        report_.complete_ms = std::min(*complete, when->wall_ms);
        if (moments_.backup() &&
            !areas_.empty()) // the areas may have changed while the common one did not
            report_.complete_ms = std::min(report_.complete_ms, when->marks.front().wall_ms);
        note_timeline({}, archive, *when);
        if (auto noted = note_clocks({}, archive, *when); !noted) return fail(noted.error());
        follow(*when, *built);
        return built;
    }

    // A backup of one area may be newer than the common area, or the only one.
    [[nodiscard]] bool may_outdate_common() const {
        return options_.when.is_latest() || report_.upto.empty();
    }

    // Only the first area that is rebuilt may tell the time of a version vector or a change.
    result<void> settle_rules() {
        const std::uint64_t wall_ms = moments_.wall_ms() != 0 ? moments_.wall_ms() : UINT64_MAX;
        auto read = rules_.at(store_, {wall_ms, options_.when.at, report_.from});
        if (!read) return fail(read.error());
        rule_note& noted = *read;
        if (!with_common_ && noted.stored.revision == 0)
            noted.stored =
                stored_rules_at(store_, options_.when, moments_.wall_ms(), time_.wall_ms());
        if (!common_.replaces && may_outdate_common() &&
            noted.stored.revision > stored_rules_in(common_.image.objects).revision) {
            auto stored =
                store_rules_in(common_.image, common_.who, replica_id{random_.draw() | 1U},
                               noted.stored, time_.wall_ms());
            if (!stored) return stored;
        }
        report_rules(common_.image.objects, std::move(noted), report_);
        return {};
    }

    void note_timeline(const std::string& area, const archive_reader& archive, const moment& when) {
        std::uint64_t newest_ms = 0;
        for (const time_mark& mark : when.marks) {
            if (archive.is_ended(mark)) newest_ms = std::max(newest_ms, mark.wall_ms);
        }
        if (newest_ms == 0) return;
        report_.on_ended_timeline.push_back(area);
        report_.complete_ms = std::min(report_.complete_ms, newest_ms);
    }

    result<void> note_clocks(const std::string& area, archive_reader& archive, const moment& when) {
        if (moments_.wall_ms() == 0) return {};
        auto members = archive.dated_by_one_clock(when.upto, moments_.wall_ms());
        if (!members) return fail(members.error());
        for (const std::string& one : *members)
            report_.by_own_clock.push_back(area.empty() ? one : one + " in area '" + area + "'");
        return {};
    }

    result<rebuilt_state> leave_common_empty(archive_reader& archive) {
        std::uint64_t wall_ms = options_.when.is_latest() ? UINT64_MAX : moments_.wall_ms();
        auto members = archive.members();
        if (!members) return fail(members.error());
        report_.complete_ms = members->empty() ? 0 : wall_ms;
        for (const auto& [member, newest_ms] : *members)
            report_.complete_ms = std::min(report_.complete_ms, newest_ms);
        if (moments_.wall_ms() != 0)
            report_.open = archive.at_time(wall_ms).value_or(moment{}).open;
        return rebuilt_state{};
    }

    // A version vector or a change means something in one area only. The other areas follow by the time.
    void follow(const moment& when, const rebuilt_state& built) {
        bool of_one_area = !options_.when.before.empty() || parse_vector(options_.when.at);
        if (!of_one_area || moments_.wall_ms() != 0) return;
        std::uint64_t wall_ms = built.image.header.newest.ms();
        for (const time_mark& mark : when.marks) wall_ms = std::max(wall_ms, mark.wall_ms);
        moments_.go_by_time(wall_ms);
        if (!areas_.empty()) report_.complete_ms = std::min(report_.complete_ms, wall_ms);
    }

    // Counts a rebuilt state, and makes it that of the member or of the new cluster.
    result<restored> take(const std::string& area, archive_reader& archive, rebuilt_state built) {
        torn_.add(area, built);
        restored out{std::move(built.image), {}, !options_.replace.empty()};
        image_header& header = out.image.header;
        report_.changes += built.changes;
        report_.newest_ms = std::max(report_.newest_ms, header.newest.ms());
        report_.compared = report_.compared || built.compared;
        report_.unchecked += built.unchecked;
        if (options_.when.is_latest() && (with_common_ || !area.empty())) {
            report_.left_out_operations += operations_beyond(archive, header.vector());
            auto counted = for_each_ended_change(
                archive, [this](const void_change&) { ++report_.ended_changes; });
            if (!counted) return fail(counted.error());
        }
        for (const image_origin& o : header.origins) writers_.insert(o.who.member);

        identity& who = out.who;
        who.base = log_index{};
        who.snapshots = {log_index{}};
        who.cluster = area.empty() ? report_.cluster : cluster_of_area(report_.cluster, area);
        if (out.replaces) {
            who.member = options_.replace;
            who.id = newest_id(header, options_.replace);
            if (who.id == replica_id{}) who.id = replica_id{random_.draw() | 1U};
        } else if (auto begun = make_new(out); !begun) {
            return fail(begun.error());
        }
        header.cluster = who.cluster;
        header.at = log_index{};
        header.floor = header.vector();
        report_.objects += count_users_objects(out.image.objects, nullptr);
        return out;
    }

    void note_former_plan(const catalogue& list) {
        if (list.shape != plan_shape()) report_.former_plan = list.shape;
        for (const listed_member& one : list.members) {
            if (!writes_of(one.what.name, one.set, false).empty())
                report_.former_settings[one.what.name] = one.set;
        }
    }

    result<void> make_new(restored& out) {
        note_former_plan(read_catalogue(out.image.objects));
        if (!options_.prefixes.empty())
            out.image = keep_prefixes(std::move(out.image), options_.prefixes, pages_);
        identity& who = out.who;
        who.member = options_.name;
        who.id = replica_id{random_.draw() | 1U};
        std::set<std::string> members;
        for (const image_origin& o : out.image.header.origins) {
            who.earlier.add(o.id, true);
            members.insert(o.who.member);
        }
        // The old cluster's members do not belong to the new one, so nothing waits for them.
        members.erase(who.member);
        for (const std::string& member : members)
            who.formats.push_back({member, member_formats::uncounted, 1});
        const revoked_tokens revoked = std::exchange(revoked_, {}); // the common area comes first
        return apply_first_change(
            out.image, who.id, who.member, time_.wall_ms(),
            [&](run_encoder& run) { begin_new_cluster(run, out.image, about_, revoked); });
    }

    [[nodiscard]] result<void> check_replaced() const {
        if (options_.replace.empty() || writers_.contains(options_.replace) ||
            archiving_.contains(options_.replace))
            return {};
        std::string all;
        for (const std::string& name : writers_) all += (all.empty() ? "" : ", ") + name;
        return fail(errc::not_found, "no member '" + options_.replace + "' ever wrote in cluster " +
                                         report_.cluster + "; those that did: " + all);
    }

    // Nothing if the area had nothing at that moment.
    result<std::optional<restored>> rebuild_area(const std::string& area) {
        auto store = open_area_objects(store_, area);
        auto archive = archive_reader::open(*store);
        if (!archive) return fail(archive.error());
        auto found = moments_.in(area, *archive);
        if (!found) return fail(found.error());
        if (found->when.upto.empty()) {
            if (!options_.areas.empty()) {
                return fail(errc::not_found, found->unknown.empty()
                                                 ? "it had nothing at that moment"
                                                 : found->unknown);
            }
            if (!found->unknown.empty())
                report_.unknown_areas.push_back(area + ": " + found->unknown);
            return std::nullopt;
        }
        auto built = rebuild(*archive, found->when, options_.when.is_latest(), {}, {}, pages_);
        if (!built) return fail(built.error());
        note_timeline(area, *archive, found->when);
        if (auto noted = note_clocks(area, *archive, found->when); !noted)
            return fail(noted.error());
        follow(found->when, *built);
        for (const std::string& unread : found->when.open)
            report_.open.push_back(area + ": " + unread);
        if (!with_common_ && report_.areas == 0) report_.from = built->from;
        for (const auto& [member, ms] :
             archive->members().value_or(std::map<std::string, std::uint64_t>{}))
            archiving_.insert(member);
        for (const listed_backup& one : archive->backups()) archiving_.insert(one.what.member);
        if (!options_.areas.empty() || may_outdate_common()) rules_.add_backups(archive->backups());
        ++report_.areas;
        return take(area, *archive, std::move(*built));
    }

    result<void> each_area(const area_function& use) {
        if (areas_.empty()) return {};
        for (std::size_t i = 0; i < areas_.size(); ++i) {
            if (progress_) progress_("areas", i, areas_.size());
            auto made = rebuild_area(areas_[i]);
            if (!made) {
                unreachable_ = true;
                error why = in_area(areas_[i], made.error());
                if (options_.areas.empty())
                    why.detail += ". --without-area restores the other areas";
                return fail(std::move(why));
            }
            if (!*made) continue;
            if (auto used = use(areas_[i], **made); !used) return used;
        }
        if (options_.areas.empty() && options_.without_areas.empty())
            report_.torn_changes = torn_.describe();
        report_.readable_ms = time_.now().ms_since(begun_);
        auto known = check_replaced();
        unreachable_ = !known;
        return known;
    }

    result<void> write_attachments(const std::string& area, const restored& what, disk* into) {
        if (options_.without_attachments) return {};
        return restore_attachments(store_, area, what.image.objects, into, report_, progress_);
    }

    result<void> write_pause(disk& files, std::string_view file, const std::string& more_lines) {
        const image_header& header = common_.image.header;
        std::map<std::string, replica_id> untouched;
        for (const image_origin& o : header.origins) {
            if (common_.replaces && o.who.member != options_.replace)
                untouched[o.who.member] = newest_id(header, o.who.member);
        }
        auto made = files.create(file);
        if (!made) return fail(made.error());
        auto written =
            (*made)->append(as_bytes(text_of_pause(random_.draw(), untouched) + more_lines));
        return written ? (*made)->sync() : written;
    }

    result<void> write_areas(env& environment) {
        if (areas_.empty()) return {};
        auto volume = open_volume(environment, {.cluster = report_.cluster, .blocks_loop = true});
        if (!volume) return fail(volume.error());
        auto written = each_area([&](const std::string& area, restored& what) {
            if (auto copied = write_attachments(area, what, &environment.files); !copied)
                return copied;
            auto files = (*volume)->directory(area);
            auto done = write_history(
                {environment.time, environment.random, *files, environment.run, environment.events},
                what);
            return done ? (*volume)->sync_now() : done; // else all areas would wait in memory
        });
        if (written) return (*volume)->close();
        (*volume)->abandon();
        volume->reset();
        // A moment that cannot be reached leaves nothing behind.
        if (unreachable_ && begin_writing(environment.files))
            (void)environment.files.remove(half_restored);
        return written;
    }

    std::shared_ptr<object_store> whole_;
    object_store& store_;
    time_source& time_;
    random_source& random_;
    const restore_options& options_;
    const progress_function& progress_;
    paging pages_;
    instant begun_;
    repository_about about_;
    bool with_common_ = true;
    std::vector<std::string> areas_;
    area_moments moments_;
    restored common_;
    torn_changes torn_;
    rule_history rules_;
    revoked_tokens revoked_;
    std::set<std::string> writers_;   // members that wrote in any area
    std::set<std::string> archiving_; // members that archived an area, or made a backup of one
    bool unreachable_ = false;        // the archive does not have what was asked for
    restore_report report_;
};

} // namespace

result<void> check_restored(disk& files) {
    auto names = files.list();
    if (!names) return fail(names.error());
    if (std::find(names->begin(), names->end(), half_restored) == names->end()) return {};
    return fail(errc::locked,
                files.place() +
                    ": this directory was restored only half; run 'weft restore' with it "
                    "again, which begins anew");
}

result<restore_report> restore(object_store& from, env environment, const restore_options& options,
                               const progress_function& progress) try {
    if (auto good = check_options(options); !good) return fail(good.error());
    if (auto keyed = check_keyed(environment.files, options.dir_key); !keyed)
        return fail(keyed.error());
    if (auto empty = check_empty(environment.files); !empty) return fail(empty.error());
    restoration work(from, environment.time, environment.random, options, progress,
                     {make_cache(options.cache_bytes.value_or(unlimited_cache))});
    if (auto ready = work.prepare(); !ready) return fail(ready.error());
    return options.dry_run ? work.only_read() : work.write(environment);
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<restore_report> restore(const std::string& url, const std::string& directory,
                               const restore_options& options,
                               const progress_function& progress) try {
    if (auto good = check_options(options); !good) return fail(good.error());
    auto key = load_key(options.dir_key);
    if (!key) return fail(key.error());
    auto store = open_store(url, options.store);
    if (!store) return fail(store.error());
    *store = with_patience(std::move(*store));
    (*store)->set_wait_callback(options.waits);
    asio_loop run; // nothing here waits for it
    system_time time;
    system_random random;
    silent_events events;
    std::unique_ptr<disk> files;
    auto open = [&]() -> result<void> {
        auto opened = open_with_key(directory, *key, events, run); // which makes it
        if (!opened && opened.error().code == errc::wrong_key) {
            return fail(errc::invalid_argument,
                        directory + ": a replica is there already, or a restore with another key "
                                    "was begun there; give a directory that is new or empty");
        }
        if (!opened) return fail(opened.error());
        files = std::move(*opened);
        return check_empty(*files);
    };
    if (!options.dry_run && path_exists(directory)) {
        if (auto good = open(); !good) return fail(good.error());
    }
    scratch_blocks scratch(directory, options.cache_bytes);
    return scratch.run([&]() -> result<restore_report> {
        restoration work(**store, time, random, options, progress, scratch.pages());
        if (auto ready = work.prepare(); !ready) return fail(ready.error());
        if (options.dry_run) return work.only_read();
        if (!files) {
            if (auto good = open(); !good) return fail(good.error());
        }
        return work.write({time, random, *files, run, events});
    });
} catch (const unreadable_block& why) {
    return fail(why.error());
}

std::string cluster_of(const std::string& directory) { return cluster_of(directory, {}); }

std::string cluster_of(const std::string& directory, const encryption_key& key) {
    if (!path_exists(directory)) return {};
    asio_loop run; // nothing here waits for it
    silent_events nobody;
    auto files = open_with_key(directory, key, nobody, run);
    if (!files) return {};
    auto who = load_identity(**files);
    return who && *who ? (*who)->cluster : std::string();
}

} // namespace weft
