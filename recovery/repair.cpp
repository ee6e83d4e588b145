#include "recovery/repair.hpp"

#include "base/unreadable_block.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/reserved_space.hpp"
#include "recovery/disk/snapshot.hpp"
#include "recovery/open_area.hpp"
#include "recovery/paged_start.hpp"
#include "recovery/repair_areas.hpp"
#include "recovery/replay.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

constexpr std::string_view aside_suffix = ".damaged";

bool is_damage(errc code) {
    return code == errc::log_damaged || code == errc::wrong_cluster || code == errc::dot_reused ||
           code == errc::bad_run;
}

// A cheap test before a checksum is computed over what may be megabytes. A record takes at least 20 bytes, so
// only few run numbers can come next; and no log is a pebibyte long.
bool may_follow(byte_view from, std::uint64_t runs_before, std::size_t offset) {
    if (from.size() < record_header_bytes) return false;
    byte_reader in(from.subspan(8));
    std::uint64_t number = in.u32();
    std::uint64_t durable = in.u64();
    return number >= runs_before && number - runs_before <= offset / record_header_bytes + 1 &&
           durable < std::uint64_t{1} << 50U;
}

// One repair of one directory.
class salvage {
public:
    salvage(env& environment, const engine_options& options, repair_report& report)
        : environment_(environment), options_(options), report_(report) {}

    result<void> read(disk& member, const std::optional<identity>& known);
    // The intact runs of segments put aside that continue this state.
    result<std::vector<shared_bytes>> read_aside(std::unique_ptr<core> state);
    result<void> write(const std::optional<identity>& known);

private:
    result<void> read_snapshots();
    result<void> use_checkpoint(disk& member, const std::optional<identity>& known);
    result<void> read_log();
    result<void> read_segment(const std::string& name);
    void take(const shared_bytes& run);
    void note_head(std::uint64_t index, const shared_bytes& run);
    void note_gaps();
    version_vector keep_intact(const image_header& header);
    result<void> begin_log(const image_header& header);
    result<void> append_intact();

    void damaged(const std::string& name, std::uint64_t at, const std::string& why) {
        report_.found.push_back(environment_.files.place() + "/" + name + ": damaged at byte " +
                                std::to_string(at) + ": " + why);
    }
    void move_end_past(std::uint64_t index) { at_ = std::max(at_, index + 1); }

    env& environment_;
    const engine_options& options_;
    repair_report& report_;
    std::unique_ptr<core> state_;  // null in a pass that only looks for `heads_`
    image_header newest_snapshot_; // of those whose header can be read
    log_heads heads_;              // each origin's last run before the log index `heads_at_`
    std::uint64_t heads_at_ = 0;
    std::uint64_t at_ = 0; // log run beyond all that is there
    std::vector<std::string> replaced_;
    std::optional<std::vector<shared_bytes>> taken_; // by read_aside: runs that continued the state
    // A device cannot give a state, so its new log keeps the intact runs.
    bool keeps_runs_ = false;
    std::vector<shared_bytes> intact_;
    std::map<replica_id, std::uint64_t> seen_; // the highest operation of each that was ever here
    replica_id own_{};
    // A lost run may be this replica's own, and no later run of its own was found.
    bool own_runs_may_be_lost_ = false;
    std::uint64_t position_ = 0; // where the log ends, if its end is intact
};

result<void> salvage::read(disk& member, const std::optional<identity>& known) {
    if (known) own_ = known->id;
    keeps_runs_ = !options_.is_common() && (!known || is_device_name(known->member));
    if (auto loaded = read_snapshots(); !loaded) return loaded;
    if (auto loaded = use_checkpoint(member, known); !loaded) return loaded;
    if (auto taken = read_log(); !taken) return taken;
    report_.kept = state_->applied();
    report_.end_known =
        known && !own_runs_may_be_lost_ && position_ > 0 && position_ >= known->durable;
    note_gaps();
    return {};
}

// The repair starts from the newest good snapshot. The others are read only to report their damage.
result<void> salvage::read_snapshots() {
    auto kept = list_snapshots(environment_.files);
    if (!kept) return fail(kept.error());
    for (std::size_t i = kept->size(); i-- > 0;) {
        log_index at = (*kept)[i].at;
        move_end_past(static_cast<std::uint64_t>(at));
        if (newest_snapshot_.origins.empty())
            newest_snapshot_ = read_snapshot_header(environment_.files, at, options_.cluster)
                                   .value_or(image_header());
        auto one = load_newest(environment_, std::span(*kept).subspan(i, 1), options_, std::nullopt,
                               std::nullopt);
        if (!one && !is_damage(one.error().code)) return fail(one.error());
        if (one && one->damaged.empty()) {
            if (!state_) state_ = std::move(one->state);
            continue;
        }
        report_.found.push_back(one ? one->damaged.front().why.detail : one.error().detail);
        replaced_.push_back(snapshot_name(at));
    }
    if (!state_) state_ = std::make_unique<core>(options_, environment_.random.draw());
    return {};
}

// A replica that starts from its checkpoint goes on writing behind damage that it has not read.
result<void> salvage::use_checkpoint(disk& member, const std::optional<identity>& known) {
    auto heads_at = [this](log_index at) -> result<log_heads> {
        repair_report discarded;
        salvage pass(environment_, options_, discarded);
        pass.heads_at_ = static_cast<std::uint64_t>(at);
        if (auto read = pass.read_log(); !read) return fail(read.error());
        return std::move(pass.heads_);
    };
    auto saved =
        salvage_checkpoint(member, options_, known, state_->applied(), newest_snapshot_, heads_at);
    if (!saved) return fail(saved.error());
    if (!*saved) return {};
    if (keeps_runs_ && known) {
        report_.found.emplace_back(
            "the blocks have what the log has lost, but a device sends only from its log. If 'weft "
            "pending' says 'blocked' after the next link, save the area with 'weft export', run "
            "'weft reset --accept-own-loss' in it, and import what is missing");
    }
    move_end_past(static_cast<std::uint64_t>((*saved)->header.at));
    state_ = std::make_unique<core>(options_, environment_.random.draw());
    return state_->data.history.load(std::move(**saved), environment_.time.wall_ms());
}

result<void> salvage::read_log() {
    auto names = environment_.files.list();
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        if (!parse_segment_name(name)) continue;
        replaced_.push_back(name);
        if (auto taken = read_segment(name); !taken) return taken;
    }
    return {};
}

result<void> salvage::read_segment(const std::string& name) {
    auto whole = read_file(environment_.files, name);
    if (!whole) return fail(whole.error());
    shared_bytes content(std::move(*whole));

    position_ = 0;
    std::uint64_t first = *parse_segment_name(name.substr(0, segment_name(0).size()));
    std::uint64_t index = first;
    std::size_t offset = 0;
    move_end_past(first);
    auto header = parse_segment_header(content.view);
    if (header && header->version != segment_version) {
        return fail(errc::incompatible, environment_.files.place() + "/" + name + ": log format " +
                                            std::to_string(header->version) +
                                            ", this release reads " +
                                            std::to_string(segment_version));
    }
    if (header && (header->cluster != options_.cluster || header->first != first)) {
        damaged(name, 0,
                "it is not of this log, but of that of cluster '" + header->cluster +
                    "' from run " + std::to_string(header->first) + " on");
        return {};
    }
    if (header) {
        offset = header->size;
        for (const auto& e : header->origins) {
            seen_[e.id] = std::max(seen_[e.id], e.counter);
            if (first <= heads_at_) heads_[e.id] = {e.counter, e.last};
        }
        own_runs_may_be_lost_ = false;
    } else {
        damaged(name, 0, header.error().detail);
    }
    bool lost = !header; // after damage, the next record may begin anywhere
    own_runs_may_be_lost_ = own_runs_may_be_lost_ || lost;
    while (offset < content.view.size()) {
        byte_view rest = content.view.subspan(offset);
        std::optional<record> found;
        if (may_follow(rest, index - first, offset)) found = parse_record(first, offset, rest);
        if (!found && !lost && is_reserved_space(rest)) break;
        bool is_run = found && found->kind == record_kind::run;
        if (!found || (is_run && !read_run_header(found->payload))) {
            if (!lost) damaged(name, offset, problem_of(rest));
            lost = own_runs_may_be_lost_ = true;
            ++offset;
            continue;
        }
        lost = false;
        index = found->index;
        if (is_run) {
            const auto run = content.part(offset + record_header_bytes, found->payload.size());
            state_ ? take(run) : note_head(index, run);
            move_end_past(index++);
        }
        offset += found->size;
    }
    if (header && !lost) position_ = header->start + offset;
    return {};
}

void salvage::note_head(std::uint64_t index, const shared_bytes& run) {
    const run_header header = *read_run_header(run.view);
    if (index < heads_at_) heads_[header.origin] = {header.end - 1, hash_of(run.view)};
}

// A run that continues its origin's chain and whose causes are here is good, whatever is around it.
void salvage::take(const shared_bytes& run) {
    auto header = read_run_header(run.view);
    seen_[header->origin] = std::max(seen_[header->origin], header->end - 1);
    if (header->origin == own_) own_runs_may_be_lost_ = false;
    if (keeps_runs_) intact_.push_back(run);
    if (state_->applied().covers({header->origin, header->end - 1})) return;
    state_->data.pager.before_replay(run);
    if (state_->data.history.replay(run, environment_.time.wall_ms()) && taken_)
        taken_->push_back(run);
}

result<std::vector<shared_bytes>> salvage::read_aside(std::unique_ptr<core> state) {
    state_ = std::move(state);
    auto& taken_runs = taken_.emplace();
    auto names = environment_.files.list();
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        std::size_t whole = segment_name(0).size();
        if (name.size() <= whole || !parse_segment_name(name.substr(0, whole)) ||
            !name.substr(whole).starts_with(aside_suffix))
            continue;
        if (auto taken = read_segment(name); !taken) return fail(taken.error());
    }
    return std::move(taken_runs);
}

// Appends what an earlier repair could not use yet.
result<void> regain(env& environment, const engine_options& options, replayed_state there,
                    repair_report& report, bool dry_run) {
    repair_report discarded; // what is damaged there was said when it was put aside
    auto runs = salvage(environment, options, discarded).read_aside(std::move(there.start.state));
    if (!runs) return fail(runs.error());
    if (runs->empty()) return {};
    for (const shared_bytes& run : *runs) {
        auto header = read_run_header(run.view);
        bool follows = !report.regained.empty() && report.regained.back().origin == header->origin;
        if (follows) {
            report.regained.back().end = header->end;
        } else {
            report.regained.push_back({header->origin, header->first, header->end, false});
        }
    }
    if (dry_run) return {};
    if (!there.log->report().clean) {
        return fail(errc::invalid_argument,
                    environment.files.place() +
                        ": segments put aside hold runs that can be taken back, but "
                        "the last stop was not clean; start it, stop it, then "
                        "repair again");
    }
    if (auto ready = there.log->start(); !ready) return ready;
    if (auto appended = there.log->append(*runs); !appended) return appended;
    return there.log->close_clean();
}

void salvage::note_gaps() {
    for (const auto& [id, last] : seen_) {
        std::uint64_t kept = report_.kept.at(id);
        if (last > kept) report_.gaps.push_back({id, kept + 1, last + 1, id == own_});
    }
}

// Leaves out the runs that the state lacks. Gives the floor of a log that has the others.
version_vector salvage::keep_intact(const image_header& header) {
    const version_vector applied = header.vector();
    version_vector logged;
    std::erase_if(intact_, [&](const shared_bytes& run) {
        const run_header one = *read_run_header(run.view);
        if (!applied.covers({one.origin, one.end - 1}) || logged.covers({one.origin, one.first}))
            return true;
        logged.advance(one.origin, one.end - 1);
        return false;
    });
    version_vector floor = applied;
    for (auto run = intact_.rbegin(); run != intact_.rend(); ++run) {
        const run_header one = *read_run_header(run->view);
        if (floor.at(one.origin) == one.end - 1) floor.set(one.origin, one.first - 1);
    }
    return floor;
}

// After a crash at any step, the directory does not open and can be repaired again: the new snapshot lies
// beyond the end of the old log until the new log begins there.
result<void> salvage::write(const std::optional<identity>& known) {
    state_image image = state_->data.history.image();
    image.header.floor = keep_intact(image.header);
    image.header.at = log_index{at_ + intact_.size()};
    image_header header = image.header;
    if (auto written = write_snapshot_now(environment_.files, std::move(image)); !written)
        return written;

    identity who = known.value_or(identity{});
    who.cluster = options_.cluster;
    who.where = {}; // as a copy's: the next start takes a new id
    who.durable = 0;
    who.base = header.at;
    who.log_first = log_index{at_};
    who.snapshots = {header.at};
    if (auto kept = store_identity(environment_.files, who); !kept) return kept;

    for (const std::string& name : replaced_) {
        auto aside = put_aside(environment_.files, name);
        if (!aside) return fail(aside.error());
        report_.aside.push_back(*aside);
    }
    if (auto begun = begin_log(header); !begun || intact_.empty()) return begun;
    return append_intact();
}

result<void> salvage::append_intact() {
    auto log = open_wal(environment_.files, environment_.run, environment_.events,
                        {.cluster = options_.cluster,
                         .segment_bytes_target = area_segment_bytes,
                         .from = log_index{at_},
                         .reserves_space = false},
                        [](log_index, const shared_bytes&) { return result<void>(); });
    if (!log) return fail(log.error());
    result<void> done = (*log)->start();
    for (const shared_bytes& run : intact_) {
        if (done) done = (*log)->append({&run, 1});
    }
    return done ? (*log)->close_clean() : done;
}

result<void> salvage::begin_log(const image_header& header) {
    segment_header first;
    first.cluster = options_.cluster;
    first.first = at_;
    std::map<replica_id, segment_header::origin> before;
    for (const shared_bytes& run : intact_) {
        const run_header one = *read_run_header(run.view);
        before.insert({one.origin, {one.origin, one.first - 1, one.previous}});
    }
    for (const image_origin& o : header.origins) before.insert({o.id, {o.id, o.counter, o.last}});
    for (const auto& [id, one] : before) {
        if (one.counter > 0) first.origins.push_back(one);
    }
    auto made = environment_.files.create(segment_name(at_));
    if (!made) return fail(made.error());
    if (auto written = (*made)->append(encode(first)); !written) return written;
    if (auto synced = (*made)->sync(); !synced) return synced;
    return environment_.files.sync_directory();
}

// Whether a segment or snapshot there is of that cluster.
bool holds_files_of(disk& files, const std::string& cluster) {
    auto names = files.list();
    for (const std::string& name : names.value_or(std::vector<std::string>{})) {
        if (!parse_segment_name(name)) continue;
        auto content = read_file(files, name);
        if (!content) continue;
        auto header = parse_segment_header(*content);
        if (header && header->cluster == cluster) return true;
    }
    auto kept = list_snapshots(files).value_or(std::vector<snapshot_info>{});
    return std::any_of(kept.begin(), kept.end(), [&](const snapshot_info& one) {
        return read_snapshot(files, one.at, cluster, [](image_part&&) { return result<void>{}; })
            .has_value();
    });
}

std::string range_of(const repair_report::gap& gap) {
    return to_string(gap.origin) + ":" + std::to_string(gap.first) +
           (gap.end > gap.first + 1 ? " to " + std::to_string(gap.end - 1) : "");
}

} // namespace

std::vector<std::string> describe(const repair_report& report) {
    std::vector<std::string> out = report.found;
    for (const std::string& name : report.aside) out.push_back("put aside: " + name);
    for (const auto& gap : report.gaps) {
        out.push_back("operations " + range_of(gap) +
                      (gap.own ? " of this replica are lost, unless a peer has them"
                               : " of another replica must be fetched from a peer"));
    }
    for (const auto& gap : report.regained)
        out.push_back("operations " + range_of(gap) + " are taken back from segments put aside");
    if (report.needed && !report.end_known)
        out.push_back(
            "the end of the log is not known: this replica may have made more changes, which "
            "only peers can have");
    out.insert(out.end(), report.of_areas.begin(), report.of_areas.end());
    return out;
}

result<repair_report> repair_replica(env environment, const replica_options& options,
                                     bool dry_run) {
    return repair_member(environment, engine_options(options), dry_run);
}

result<repair_report> repair_member(env environment, const engine_options& options,
                                    bool dry_run) try {
    auto lock = environment.files.lock();
    if (!lock) return fail(lock.error());
    if (auto whole = check_restored(environment.files); !whole) return fail(whole.error());
    auto report = repair_history(environment, environment.files, options, dry_run);
    if (!report) return report;
    if (auto done = repair_areas(environment, options, dry_run, *report); !done)
        return fail(done.error());
    return report;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<repair_report> repair_history(env environment, disk& member, const engine_options& options,
                                     bool dry_run) {
    repair_report report;
    std::string stopped; // why it does not open
    auto stored = load_identity(environment.files);
    std::optional<identity> known;
    bool bad_identity = !stored;
    if (stored) {
        known = *stored;
    } else if (stored.error().code == errc::log_damaged) {
        report.found.push_back(stored.error().detail);
    } else {
        return fail(stored.error());
    }
    if (known && known->cluster != options.cluster) {
        std::string what = environment.files.place() + "/" + std::string(identity_file) +
                           ": of cluster '" + known->cluster + "', not of '" + options.cluster +
                           "'";
        if (!holds_files_of(environment.files, options.cluster))
            return fail(errc::wrong_cluster, what);
        report.found.push_back(what);
        known.reset();
        bad_identity = report.needed = true;
    }
    auto kept = list_snapshots(environment.files);
    if (!kept) return fail(kept.error());
    if (!report.needed) {
        auto there = replay_directory(environment, *kept, options, known);
        if (there) {
            for (const auto& one : there->start.damaged) report.found.push_back(one.why.detail);
            for (const std::string& one : there->missing) report.found.push_back(one);
            auto regained = regain(environment, options, std::move(*there), report, dry_run);
            if (!regained) return fail(regained.error());
            return report; // a start copes with the rest
        }
        if (!is_damage(there.error().code)) return fail(there.error());
        if (there.error().code == errc::wrong_cluster && !known &&
            !holds_files_of(environment.files, options.cluster))
            return fail(there.error());
        report.needed = true;
        stopped = there.error().detail;
    }
    std::size_t reported = report.found.size();
    salvage work(environment, options, report);
    if (auto read = work.read(member, known); !read) return fail(read.error());
    if (report.found.size() == reported) // every file is whole, but not all of them are there
        report.found.push_back(stopped.substr(0, stopped.find(damage_remedy)));
    if (dry_run) return report;
    if (bad_identity) {
        auto aside = put_aside(environment.files, std::string(identity_file));
        if (!aside) return fail(aside.error());
        report.aside.push_back(*aside);
    }
    if (auto written = work.write(known); !written) return fail(written.error());
    return report;
}

result<std::string> put_aside(disk& files, const std::string& name) {
    auto names = files.list();
    if (!names) return fail(names.error());
    std::string aside = name + std::string(aside_suffix);
    for (int more = 2; std::find(names->begin(), names->end(), aside) != names->end(); ++more)
        aside = name + std::string(aside_suffix) + "-" + std::to_string(more);
    if (auto moved = files.rename(name, aside); !moved) return fail(moved.error());
    if (auto synced = files.sync_directory(); !synced) return fail(synced.error());
    return aside + suffix_of_key(files.key_name());
}

} // namespace weft
