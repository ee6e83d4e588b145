#include "recovery/rejoin.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/disk/afresh_files.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/disk/volume_salvage.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/local_member.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/start_marks.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

constexpr std::string_view rejoin_prefix = "rejoin-";
// The identity file is put aside last, which shows that all other files are. It gets this name once all was
// written again.
constexpr std::string_view done_file = "identity.done";
constexpr std::int64_t ready_poll_ms = 200;    // whether the replica has the state of the cluster
constexpr std::int64_t areas_wait_ms = 60'000; // then another member may be asked
constexpr std::size_t old_log_read_bytes = 256U << 10U;
constexpr std::string_view how_to_read =
    "To read them, move the files rejoin-* to a directory of their own, take 'rejoin-' from their "
    "names, and run 'weft serve' there";

bool is_aside(std::string_view name) { return name.starts_with(rejoin_prefix); }

std::string aside(std::string_view name) { return std::string(rejoin_prefix) + std::string(name); }

// How far a member of release 0.2.0 had written the old changes again.
version_vector rewritten_before(core& c) {
    if (!c.is_area()) return c.links.membership.listed().find(c.name())->rewritten;
    std::array<std::string_view, 3> path{archive_key, "rewritten", c.name()};
    auto content = newest_bytes_in(c.state().find(path, {type_kind::lww_register}));
    if (!content) return {};
    byte_reader in(*content);
    return decode_vector(in);
}

struct rewritten_sums {
    std::uint64_t changes = 0;
    std::uint64_t listed = 0;
    bool complete = true; // the old logs have all that only the old member had
};

// The old log of one area, or of the common one.
class old_log {
public:
    // `files` and `sums` outlive it.
    old_log(env environment, disk& files, std::string cluster, rewritten_sums& sums)
        : environment_(environment), files_(files), cluster_(std::move(cluster)), sums_(sums) {}

    result<void> open() {
        auto known = load_identity(files_);
        if (!known) return fail(known.error());
        if (!*known) return fail(errc::not_found, "no files of an earlier member are there");
        ids_.insert((*known)->earlier.ids.begin(), (*known)->earlier.ids.end());
        ids_.insert({(*known)->id, (*known)->predecessor});
        number_ = static_cast<std::uint64_t>((*known)->id);
        auto names = files_.list();
        if (!names) return fail(names.error());
        for (const std::string& name : *names) {
            auto first = parse_segment_name(name);
            if (!first) continue;
            next_ = log_index{*first};
            break;
        }
        auto log = open_wal(files_, environment_.run, nobody_, {.cluster = cluster_, .from = next_},
                            [](log_index, const shared_bytes&) -> result<void> { return {}; });
        if (!log) return fail(log.error());
        log_ = std::move(*log);
        return {};
    }

    [[nodiscard]] bool at_end() const { return is_written_; }

    // One piece of the log. `engine` has the state of the cluster.
    result<void> write_piece(driver& engine) {
        if (!sorter_) {
            // All of the old member's changes that the cluster lacks are void.
            version_vector has = engine.with_core([](core& c) { return c.applied(); });
            fork_points ends;
            for (replica_id id : ids_) ends[id] = {has.at(id), has.at(id) + 1};
            sorter_.emplace(std::move(ends), std::move(has), log_->floor(), false);
            check_for_gap(engine);
        }
        auto runs = log_->read(next_, old_log_read_bytes);
        if (!runs) return fail(runs.error());
        for (const shared_bytes& run : *runs) {
            if (auto taken = sorter_->take(run); !taken) return taken;
            if (auto same = compare(engine, run); !same) return same;
            next_ = next(next_);
        }
        return next_ < log_->end() ? result<void>() : write_all(engine);
    }

private:
    // Counters tell what the cluster lacks only if the old log has the cluster's history.
    result<void> compare(driver& engine, const shared_bytes& run) {
        run_header header = *read_run_header(run.view);
        std::uint64_t has = sorter_->sorted().had.at(header.origin);
        if (!ids_.contains(header.origin) || header.first > has) return {};
        auto decoded = decode_run(header, run.view);
        if (!decoded) return fail(decoded.error());
        engine.with_core([&](core& c) {
            // Of the start marks the newest decides, because a state drops the oldest.
            for (const operation& op : (*decoded)->operations) {
                if (op.path.front() == starts_key && op.what == action::write)
                    forked_[header.origin] =
                        !has_start_mark(c.state(), header.origin, op.argument.as_int().value_or(0));
            }
            origin_state end{header.origin, header.end - 1, hash_of(run.view)};
            if (end.counter > has || c.data.history.find(end, 0) == finding::differs)
                forked_[header.origin] = true;
        });
        return {};
    }

    // The old log may have dropped runs that a snapshot covers, though no other member ever got them.
    void check_for_gap(driver& engine) {
        std::uint64_t missing = engine.with_core([this](core& c) {
            std::uint64_t out = 0;
            for (const auto& e : log_->floor().above(c.applied()))
                out += ids_.contains(e.replica) ? e.counter - c.applied().at(e.replica) : 0;
            return out;
        });
        if (missing == 0) return;
        sums_.complete = false;
        environment_.events.on(
            {severity::error, "rejoin.incomplete",
             std::to_string(missing) + " operations of the old member" +
                 (engine.area().empty() ? "" : " in area '" + engine.area() + "'") +
                 " are in no log any more, only in its snapshot: they "
                 "are not written again. " +
                 std::string(how_to_read)});
    }

    // Other members bring their own changes.
    result<void> write_all(driver& engine) {
        for (const auto& [id, differs] : forked_) {
            if (!differs) continue;
            return fail(errc::dot_reused, "the old directory has another history of replica id " +
                                              to_string(id) +
                                              " than the cluster: it was put back, and written to. "
                                              "Its changes are not written again. " +
                                              std::string(how_to_read));
        }
        set_aside& all = sorter_->sorted();
        all.of_removed_member = true;
        all.valid.clear();
        std::erase_if(all.branches, [this](const auto& one) { return !ids_.contains(one.origin); });
        std::erase_if(all.void_runs, [this](const shared_bytes& run) {
            return !ids_.contains(read_run_header(run.view)->origin);
        });
        for (const shared_bytes& run : all.void_runs) {
            if (auto decoded = decode_run(run.view); !decoded) return fail(decoded.error());
        }
        for (void_branch& one : all.branches) {
            one.member = engine.options().name;
            one.own = true;
            one.hash = {}; // more of that id may come before the next start
        }
        version_vector done = engine.with_core([&](core& c) {
            find_first_clocks(all, c.state(), false);
            return rewritten_before(c);
        });
        std::set<dot> dropped;
        for_each_void_change(all, [&](const old_change& old) {
            if (done.covers(old.id())) dropped.insert(old.id());
        });
        all.dropped = std::move(dropped);
        auto summary = host_of(engine).resets().take_over(number_, std::move(all));
        if (!summary) return fail(summary.error());
        sums_.changes += summary->written_again;
        sums_.listed += summary->listed;
        is_written_ = true;
        return {};
    }

    silent_events nobody_;
    env environment_;
    disk& files_;
    std::string cluster_;
    rewritten_sums& sums_;
    std::unique_ptr<wal> log_;
    std::set<replica_id> ids_; // that the old member had
    std::map<replica_id, bool> forked_;
    log_index next_{};
    std::uint64_t number_ = 0; // of what is set aside
    std::optional<log_sorter> sorter_;
    bool is_written_ = false;
};

constexpr const char* rejoin_has_failed =
    "the rejoin has left changes in the files rejoin-*: see the event rejoin.failed";

// Reads the old logs piece by piece, on the loop, so that links and callers go on in between. The common area
// comes first, then each area of the old volume.
class rewriting : public std::enable_shared_from_this<rewriting> {
public:
    rewriting(env environment, std::string cluster, const std::shared_ptr<driver>& by)
        : environment_(environment),
          files_(files_with_prefix(environment.files, std::string(rejoin_prefix))),
          cluster_(std::move(cluster)), member_(by) {}

    result<void> begin() {
        log_.emplace(environment_, *files_, cluster_, sums_);
        if (auto opened = log_->open(); !opened) return opened;
        auto areas = salvage_volume(*files_, cluster_);
        if (!areas) return fail(areas.error());
        areas_ = std::move(*areas);
        areas_.erase(""); // that directory is the member's own
        timer_ = environment_.run.make_timer([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->go_on();
        });
        timer_->set(environment_.time.now());
        return {};
    }

private:
    void go_on() {
        auto member = member_.lock();
        if (!member || member->closed()) return;
        if (!log_) return next_area(*member);
        driver& engine = area_ ? driver_of(*area_) : *member;
        if (engine.closed()) return give_up(engine.why_closed());
        bool ready = area_
                         ? !ties_of(engine).awaits
                         : engine.with_core([](core& c) { return c.links.membership.is_listed(); });
        if (!ready || !engine.writers().wait_for_room(engine.run())) return later(ready_poll_ms);
        if (auto done = log_->write_piece(engine); !done) return give_up(done.error());
        if (log_->at_end()) end_log();
        later(0);
    }

    void later(std::int64_t ms) { timer_->set(environment_.time.now().after_ms(ms)); }

    void end_log() {
        log_.reset();
        area_.reset();
        if (std::exchange(area_files_, nullptr)) areas_.erase(areas_.begin());
    }

    // The other areas go on. The next start tries this one again.
    void give_up(const error& why) {
        failed_ = true;
        environment_.events.on(
            {severity::error, "rejoin.failed",
             (area_files_ ? "area '" + areas_.begin()->first + "': " : "") + to_string(why)});
        end_log();
        later(0);
    }

    void next_area(driver& member) {
        if (areas_.empty()) return finish(*ties_of(member).all);
        // The wait also ends if the link is lost.
        has_areas_ =
            has_areas_ || (std::exchange(giver_gave_all_, false) && giver_of(member) == giver_);
        if (!has_areas_) return wait_for_areas(member);
        const auto& [name, files] = *areas_.begin();
        area_files_ = open_salvaged(files, environment_.files.place() + " (old area " + name + ")");
        log_.emplace(environment_, *area_files_, cluster_of_area(cluster_, name), sums_);
        if (auto opened = log_->open(); !opened) return give_up(opened.error());
        auto area = ties_of(member).all->open(name);
        if (!area) return give_up(area.error());
        area_ = std::move(*area);
        later(0);
    }

    // An area that has not come yet looks empty, and all of its changes would be made a second time. So this
    // waits until a full member has given everything.
    void wait_for_areas(driver& member) {
        area_set& all = *ties_of(member).all;
        for (const auto& [name, files] : areas_) (void)all.hold(name);
        (void)all.open(areas_.begin()->first); // a member without any area waits for none
        // The areas learn of a link a little later than the common one.
        auto giver = giver_of(member);
        if (std::exchange(giver_, giver) != giver || !giver) return later(ready_poll_ms);
        all.links().when_peer(giver->second, peer_wait::until_it_gave_all,
                              member.now().after_ms(areas_wait_ms),
                              [weak = weak_from_this()](const result<void>& synced) {
                                  auto self = weak.lock();
                                  auto still = self ? self->member_.lock() : nullptr;
                                  if (!still || still->closed()) return;
                                  self->giver_gave_all_ = synced.has_value();
                                  self->later(ready_poll_ms);
                              });
    }

    // A linked full member. Where the cluster has no other full member, any member with areas will do.
    using linked_giver = std::optional<std::pair<session_id, std::string>>;
    static linked_giver giver_of(driver& member) {
        return member.with_core([](core& c) -> linked_giver {
            bool only_full = std::ranges::any_of(
                c.links.membership.listed().members, [&](const listed_member& one) {
                    return !one.what.partial && one.what.name != c.name();
                });
            for (const auto& [id, s] : c.links.sessions) {
                if (s.open && (!only_full || s.is_full())) return std::pair(id, s.name);
            }
            return std::nullopt;
        });
    }

    void finish(area_set& all) {
        local_member_of(all).work().rejoin =
            failed_ ? std::optional(rejoin_has_failed) : std::nullopt;
        local_member_of(all).watch_of_pending().on_news(false);
        if (failed_) return;
        // If that fails or is lost, the next start looks again, and finds all written.
        (void)environment_.files.rename(aside(identity_file), aside(done_file));
        environment_.events.on({severity::info, "rejoin.done",
                                std::to_string(sums_.changes) +
                                    " changes that only the old member had were written again; " +
                                    std::to_string(sums_.listed) +
                                    " were refused, and stay listed" +
                                    (sums_.complete ? ". The files rejoin-* can be deleted" : "")});
    }

    env environment_;
    std::unique_ptr<disk> files_; // that were put aside; they are only read
    std::string cluster_;
    std::weak_ptr<driver> member_;
    std::unique_ptr<timer> timer_;
    rewritten_sums sums_;
    bool failed_ = false;
    salvaged_volume areas_; // that are still to do
    linked_giver giver_;
    bool giver_gave_all_ = false;
    bool has_areas_ = false; // as the cluster has them
    // Of the first of `areas_`, once it is its turn.
    std::unique_ptr<disk> area_files_;
    std::shared_ptr<replica> area_;
    std::optional<old_log> log_;
};

} // namespace

result<void> set_aside_member(disk& files) {
    auto names = files.list();
    if (!names) return fail(names.error());
    auto there = [&](const std::string& name) {
        return std::find(names->begin(), names->end(), name) != names->end();
    };
    bool already = there(aside(identity_file)) || there(aside(done_file));
    if (already || !there(std::string(identity_file))) return {};
    std::erase_if(*names, [](const std::string& name) {
        return is_aside(name) || name == identity_file || name == known_archives_file ||
               !is_weft_file(name);
    });
    names->emplace_back(identity_file);
    for (const std::string& name : *names) {
        if (name == identity_file) {
            if (auto synced = files.sync_directory(); !synced) return synced;
        }
        if (auto moved = files.rename(name, aside(name)); !moved) return moved;
    }
    return files.sync_directory();
}

void write_again_later(env environment, const engine_options& options,
                       const std::shared_ptr<driver>& by) {
    auto names = environment.files.list();
    bool unfinished =
        names && std::find(names->begin(), names->end(), aside(identity_file)) != names->end();
    if (!unfinished) return;
    auto work = std::make_shared<rewriting>(environment, options.cluster, by);
    const result<void> opened = work->begin();
    local_member_of(*by).work().rejoin = opened ? "" : rejoin_has_failed;
    if (!opened) {
        environment.events.on(
            {severity::error, "rejoin.failed",
             "what only the old member had is not written again: " + to_string(opened.error())});
        return;
    }
    by->keep(std::move(work));
}

} // namespace weft
