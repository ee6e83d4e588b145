// One area after the other goes through these stages. No file is removed before the fourth.
//
//   remains    what the state itself has of deleted data is erased, or noted for the report
//   snapshot   written once linked members have confirmed the last changes. The log's segment ends there
//   read back  the whole file is read, and its checksums are compared
//   log        older snapshots go, and so does the log before the new one, as far as nobody needs it
//   blocks     are written anew, without the old forms of keys
//
// Then the store of the named areas is rewritten, because it still has the bytes of their removed files.
#include "replica/member/compaction.hpp"

#include "replica/areas/deleted_remains.hpp"
#include "replica/core.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/area_paging.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/paging/block_source.hpp"
#include "replica/storage/block_store.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t compaction_wait_ms =
    3'000; // for confirmations, and for readers of old blocks

// What the common area knows of the other members.
struct member_presence {
    std::set<std::string> reached;
    std::set<std::string> listed; // also those that are gone

    explicit member_presence(const core& common) {
        for (const auto& [id, s] : common.links.sessions) {
            if (s.open) reached.insert(s.name);
        }
        for (const auto& [name, one] : common.links.peers.reach.members()) {
            if (one.is_reached) reached.insert(name);
        }
        for (const listed_member& one : common.links.membership.listed().members)
            listed.insert(one.what.name);
    }
};

// The holders that nobody serves now, and the writers that send only bundles. The usual retention keeps no
// log for these, unless they are neighbours, but it also keeps much more than a compaction.
std::set<std::string> absent_members(const core& area, const member_presence& members) {
    const catalogue& holders = area.links.membership.listed();
    const history& past = area.data.history;
    std::set<std::string> out = area.links.holders.senders_of_bundles();
    for (const listed_member& one : holders.members) out.insert(one.what.name);
    const std::vector<replica_id> own = past.earlier_ids();
    for (const auto& [id, known] : past.origins()) {
        if (!members.listed.contains(known.who.member) && std::ranges::count(own, id) == 0 &&
            past.applied().at(id) > past.floor().at(id))
            out.insert(known.who.member);
    }
    std::erase_if(out, [&](const std::string& name) {
        return name.empty() || name == area.name() || is_device_name(name) ||
               members.reached.contains(name) || holders.is_gone(name);
    });
    return out;
}

class compaction : public std::enable_shared_from_this<compaction> {
public:
    compaction(area_set& areas, std::vector<std::string> names,
               std::function<void(result<compaction_report>)> done)
        : areas_(areas.shared_from_this()), names_(std::move(names)), done_(std::move(done)) {}

    void begin() {
        report_.before_bytes = stored_bytes();
        next_area();
    }

private:
    using stage = void (compaction::*)();

    // Goes on with `next` once `is_over` holds, or at `until`. Any area may close at any time.
    template <class Test>
    void wait(Test is_over, stage next, instant until = instant::never()) {
        auto self = shared_from_this();
        auto is_ended = [this, is_over = std::move(is_over)] {
            bool out = true;
            if (!engine_ || !engine_->closed()) run_replica_task([&] { out = is_over(); });
            return out;
        };
        areas_->wait({is_ended, until, [this, self, next](bool) {
                          if (!areas_->is_running()) return finish(fail(why_closed()));
                          if (engine_ && engine_->closed()) return next_area();
                          if (!run_replica_task([&] { (this->*next)(); }))
                              finish(fail(why_closed()));
                      }});
    }
    // The same for a call that takes a callback. `next` finds its error in `failed_`.
    template <class Call>
    void call(Call begin_call, stage next) {
        auto is_answered = std::make_shared<bool>(false);
        begin_call([weak = weak_from_this(), is_answered](const auto& outcome) {
            auto self = weak.lock();
            if (!self) return;
            *is_answered = true;
            self->failed_ = outcome ? std::nullopt : std::optional(outcome.error());
            self->areas_->tick_soon();
        });
        wait([is_answered] { return *is_answered; }, next);
    }
    static error why_closed() {
        return {errc::closed, "the replica was closed during the compaction. Nothing is lost"};
    }

    void next_area() {
        leave_area();
        local_member_of(*areas_).compaction_progress().set(next_, names_.size());
        if (next_ == names_.size()) return scrub(&compaction::end);
        const std::string& name = names_[next_++];
        auto opened = name.empty() ? result<std::shared_ptr<replica>>() : areas_->open(name);
        if (!areas_->is_running()) return finish(fail(why_closed()));
        if (!opened) {
            if (opened.error().code == errc::forbidden) { // a device has lost its grant
                report_.kept.push_back(
                    {name, "files", areas_->store().size_bytes(name), opened.error().detail});
            } else if (opened.error().code != errc::not_held) {
                note_failure(opened.error());
            }
            return wait([] { return true; }, &compaction::next_area);
        }
        kept_open_ = std::move(*opened);
        engine_ = areas_->engine_of(name);
        tries_ = 0;
        if (name.empty()) return search_remains();
        call(
            [&](const auto& answer) {
                areas_->links().when_linked(name, [answer] { answer(result<void>()); });
            },
            &compaction::search_remains);
    }

    void search_remains() {
        remains_ = {};
        wait(
            [this] {
                areas_->tick_soon();
                return remains_.search_some(*area_set::view_of(engine_));
            },
            &compaction::await_confirmations);
    }

    void await_confirmations() {
        const version_vector here = engine_->with_core([this](core& c) {
            c.data.durability.ask_for_sync();
            for (auto& [id, s] : c.links.sessions) {
                if (s.open) c.links.acks.ask_for_durable(s);
            }
            c.basics.step.again();
            engine_->see_time();
            return c.data.history.seen();
        });
        auto is_confirmed = [here](core& c) {
            auto has_all = [&](const auto& e) {
                return !e.second.open || e.second.their_durable.covers(here);
            };
            const auto& archived = c.data.marks.archived();
            const bool is_archived =
                c.basics.options.archive.url.empty() || (archived && archived->upto.covers(here));
            const bool removes_expired = c.state().expiries().hidden_objects() > 0 &&
                                         !c.basics.options.is_device() &&
                                         c.links.expiry.outlook().why.empty();
            return std::ranges::all_of(c.links.sessions, has_all) && is_archived &&
                   !removes_expired;
        };
        wait([this, is_confirmed] { return engine_->with_core(is_confirmed); },
             &compaction::take_snapshot, areas_->now().after_ms(compaction_wait_ms));
    }

    void take_snapshot() {
        ++tries_;
        newest_ = {};
        call(
            [this](const auto& answer) {
                engine_->with_core([&](core& c) {
                    c.data.snapshots.set_compaction(compaction_phase::keeps_all);
                    c.data.snapshots.doubt_newest();
                    expired_bytes_ = c.state().expiries().hidden_bytes();
                    c.data.snapshots.take(
                        [weak = weak_from_this(), answer](const result<snapshot_info>& taken) {
                            if (auto self = weak.lock(); self && taken) self->newest_ = taken->at;
                            answer(taken);
                        });
                });
            },
            &compaction::read_back);
    }

    // If the snapshot has found no room, the files before the newest one go first.
    void read_back() {
        lacked_room_ = std::exchange(failed_, std::nullopt);
        if (lacked_room_ && (lacked_room_->code != errc::disk_full || tries_ > 1))
            return give_up(*lacked_room_);
        engine_->with_core([](core& c) {
            c.data.snapshots.verify_newest(); // a new one is being read already
            c.basics.step.again();
        });
        wait(
            [this] {
                return engine_->with_core(
                    [](core& c) { return !c.data.snapshots.kept().is_verifying(); });
            },
            &compaction::cut_log);
    }

    void cut_log() {
        const auto members = areas_->member().with_core([](core& c) { return member_presence(c); });
        const bool is_good = engine_->with_core([&](core& c) {
            const retention& kept = c.data.snapshots.kept();
            if (kept.is_newest_unread() ||
                (kept.snapshots().empty() ? log_index{} : kept.snapshots().back().at) < newest_)
                return false;
            c.links.holders.keep_log_for(absent_members(c, members));
            c.data.snapshots.set_compaction(compaction_phase::frees);
            return true;
        });
        if (!is_good) {
            return give_up({errc::io_failed, "the new snapshot cannot be read back, so nothing "
                                             "was removed. Check the disk"});
        }
        wait([this] { return has_cut(); }, &compaction::await_removals);
    }

    [[nodiscard]] bool has_cut() const {
        return engine_->with_core([](core& c) { return c.data.snapshots.kept().has_cut(); });
    }

    // A removal that fails is reported as an event, and its bytes count as kept.
    void await_removals() {
        constexpr std::int64_t removal_ms_max = 60'000;
        auto are_gone = [this] {
            return engine_->with_core([this](core& c) {
                const retention& kept = c.data.snapshots.kept();
                return engine_->log().first() >= kept.log_first() &&
                       engine_->storage().snapshots().kept().size() <= kept.snapshots().size();
            });
        };
        wait(are_gone, &compaction::after_removals, areas_->now().after_ms(removal_ms_max));
    }

    void after_removals() {
        if (lacked_room_)
            return engine_->is_common() && !areas_->in_use() ? take_snapshot()
                                                             : scrub(&compaction::take_snapshot);
        note_kept_files();
        if (engine_->paging() == nullptr) return end_area();
        purge_ = {};
        wait([this] { return purge_some(); }, &compaction::drop_old_blocks);
    }

    [[nodiscard]] bool purge_some() {
        areas_->tick_soon();
        return engine_->with_core([this](core& c) { return c.data.history.purge_blocks(purge_); });
    }

    void drop_old_blocks() {
        wait([this] { return engine_->paging()->drop_retired_blocks() == 0; },
             &compaction::after_blocks, areas_->now().after_ms(compaction_wait_ms));
    }

    void after_blocks() {
        if (const std::uint64_t left = engine_->paging()->drop_retired_blocks(); left > 0) {
            keep("blocks", left,
                 "a query, a backup or a snapshot still reads them, or their copies do not fit");
        }
        end_area();
    }

    void end_area() {
        ++report_.areas;
        remains_.add_to(report_.kept, engine_->area());
        note_damaged_files();
        next_area();
    }

    void note_kept_files() {
        const run_log& log = engine_->log();
        log_index explained = log.first();
        if (expired_bytes_ > 0)
            keep("expired objects", expired_bytes_, "they are hidden, and not removed yet");
        engine_->with_core([&](core& c) {
            const retention& kept = c.data.snapshots.kept();
            for (const snapshot_info& one : kept.snapshots()) {
                if (one.at < newest_)
                    keep("snapshot", one.size_bytes, "a member, a device or a backup reads it");
            }
            const auto parts = kept.held_log_parts(log.end(), [&c](const version_vector& floor) {
                return c.links.holders.behind(floor);
            });
            for (const held_log& part : parts) {
                if (part.bytes == 0 || log_index{part.end} <= explained) continue;
                keep("log", part.bytes, part.why);
                explained = log_index{part.end};
            }
            if (explained < newest_) {
                keep("log", log.bytes_from(explained) - log.bytes_from(newest_),
                     kept.with_holds("in use; compact again later"));
            }
        });
    }

    void note_damaged_files() {
        disk& files = engine_->files();
        for (const std::string& name : files.list().value_or(std::vector<std::string>())) {
            const bool is_void = name.starts_with("void-");
            if (!is_void && name.find(".damaged") == std::string::npos) continue;
            const auto opened = files.open(name);
            keep(name, opened ? (*opened)->size().value_or(0) : 0,
                 is_void ? "it has void changes: see 'weft void'"
                         : "it was put aside as damaged, and only you may remove it");
        }
    }

    void scrub(stage next) {
        auto outcome = std::make_shared<std::optional<result<void>>>();
        areas_->store().scrub_later([weak = weak_from_this(), outcome](const result<void>& done) {
            *outcome = done;
            auto self = weak.lock();
            if (!self) return;
            if (!done) self->note_failure(done.error());
            self->areas_->tick_soon();
        });
        auto is_over = [this, outcome] {
            if (*outcome || !areas_->store().lacks_room()) return outcome->has_value();
            note_failure({errc::disk_full, "the files of the named areas cannot be rewritten. " +
                                               areas_->member().options().disk->remedy()});
            return true;
        };
        wait(is_over, next);
    }

    // Removals are durable only after this.
    void end() {
        call([this](const auto& answer) { areas_->member().files().sync_directory_later(answer); },
             &compaction::after_sync);
    }

    void after_sync() {
        if (failed_) note_failure(*failed_);
        report_.after_bytes = stored_bytes();
        finish(first_failure_ ? result<compaction_report>(fail(*first_failure_)) : report_);
    }

    void give_up(const error& why) {
        const std::string& area = engine_->area();
        note_failure({why.code, (area.empty() ? "" : "area '" + area + "': ") + why.detail});
        next_area();
    }
    void note_failure(const error& why) {
        if (!first_failure_) first_failure_ = why;
    }
    void keep(std::string what, std::uint64_t size, std::string why) {
        report_.kept.push_back({engine_->area(), std::move(what), size, std::move(why)});
    }

    void leave_area() {
        if (engine_) {
            (void)engine_->with_open_core([](core& c) -> result<void> {
                c.data.snapshots.set_compaction(compaction_phase::none);
                c.links.holders.keep_log_for(std::nullopt);
                return {};
            });
        }
        engine_.reset();
        kept_open_.reset();
    }

    void finish(result<compaction_report> outcome) {
        if (!done_) return;
        leave_area();
        local_member_of(*areas_).compaction_progress().set(0, 0);
        std::exchange(done_, {})(std::move(outcome));
    }

    [[nodiscard]] std::uint64_t stored_bytes() const {
        driver& common = areas_->member();
        std::uint64_t out = common.log().size_bytes() + areas_->store().size_bytes();
        for (const snapshot_info& one : common.storage().snapshots().kept()) out += one.size_bytes;
        const auto& blocks = common.options().blocks;
        return out + (blocks ? blocks->folder()->disk_bytes() : 0);
    }

    std::shared_ptr<area_set> areas_;
    std::vector<std::string> names_;
    std::function<void(result<compaction_report>)> done_;
    std::size_t next_ = 0;
    compaction_report report_;
    std::optional<error> first_failure_; // the other areas are compacted all the same
    std::optional<error> failed_;

    // Of the present area.
    std::shared_ptr<replica> kept_open_;
    std::shared_ptr<driver> engine_;
    int tries_ = 0; // of a snapshot
    std::optional<error> lacked_room_;
    log_index newest_{};              // of the snapshot that was taken
    std::uint64_t expired_bytes_ = 0; // in that snapshot
    block_purge purge_;
    deleted_remains remains_;
};

} // namespace

void compact_areas(area_set& areas, std::vector<std::string> names,
                   std::function<void(result<compaction_report>)> done) {
    if (!areas.is_running()) return done(fail(errc::closed, "the replica is closed"));
    if (local_member_of(areas).compaction_progress().all > 0)
        return done(fail(errc::outdated, "a compaction is under way; wait until it has ended"));
    std::make_shared<compaction>(areas, std::move(names), std::move(done))->begin();
}

} // namespace weft
