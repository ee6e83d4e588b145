#include "replica/runtime/storage_effects.hpp"

#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/difference/sliced_work.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/state_release.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace weft {

void storage_effects::perform(append_log& what) {
    if (!driver_.has_failed()) writes_.append(what);
}

void storage_effects::perform(sync_log& /*what*/) {
    if (!driver_.has_failed()) writes_.sync();
}

void storage_effects::perform(release_state& what) {
    release_later(parts_.environment.run, std::move(what.old));
}

void storage_effects::perform(read_log& what) {
    log_index first = std::max(what.first, parts_.log->seek(what.known));
    auto runs = parts_.log->read(first, what.bytes_max);
    if (runs) {
        log_index behind{static_cast<std::uint64_t>(first) + runs->size()};
        log_rest rest{parts_.log->bytes_from(behind), parts_.log->end()};
        driver_.post(log_read{what.session, first, std::move(*runs), what.for_check, rest});
    } else {
        on_unreadable_log(what.session, runs.error());
    }
}

std::string storage_effects::problem() const {
    std::string in_areas = parts_.other_files != nullptr ? parts_.other_files->problem() : "";
    return in_areas.empty() ? parts_.log->problem() : in_areas;
}

void storage_effects::on_unreadable_log(session_id of, const error& why) {
    if (of == session_id{} || why.code != errc::log_damaged || problem().empty())
        return driver_.fatal(why);
    driver_.with_core([&](core& c) {
        sessions& table = c.table_of(of);
        if (session* s = table.find(of))
            table.block(*s, {errc::io_failed, "'" + c.name() + "' " +
                                                  std::string(unreadable_log_notice) + why.detail});
        c.basics.step.again();
    });
}

void storage_effects::perform(end_log_segment& what) {
    parts_.log->end_segment_at(what.at, what.is_forced);
}

void storage_effects::perform(find_log_cut& what) {
    std::uint64_t most = log_bytes_allowed();
    if (what.disk_full) most = std::min(most, parts_.log->size_bytes() / 2);
    const run_log& log = *parts_.log;
    if (!driver_.options().is_device())
        return driver_.happened(
            log_cut_found{log.find_cut(what.before, what.seen, most, what.is_exact)});
    // A device cannot give its state in place of its runs. So unconfirmed runs stay in any case, and
    // confirmed ones stay while there is room, because a restored member may need them again.
    most = std::min(most, driver_.host().confirmed_bytes_max());
    const version_vector gone = log.find_cut(log.first(), {}, UINT64_MAX, false).floor;
    what.seen.join(gone);
    what.of_others.join(gone);
    run_log::droppable out = log.find_cut(what.before, what.seen, UINT64_MAX, what.is_exact);
    run_log::droppable spared = log.find_cut(out.first, what.of_others, most, what.is_exact);
    out.first = spared.first;
    out.floor = std::move(spared.floor);
    out.going_bytes = spared.going_bytes;
    out.confirmed_end = spared.needed;
    out.confirmed_bytes = spared.held_bytes;
    driver_.happened(log_cut_found{std::move(out)});
}

// The limit of the log's size. It is lower if the disk has little space left, so that the log drops what it
// keeps for others before any write is refused.
std::uint64_t storage_effects::log_bytes_allowed() const {
    disk_space disk = parts_.environment.files.space();
    std::uint64_t reserve = std::min<std::uint64_t>(disk.size / 16, limits::disk_reserve_bytes);
    if (disk.free >= reserve) return driver_.options().log_bytes_max;
    std::uint64_t log = parts_.log->size_bytes();
    return std::min(driver_.options().log_bytes_max, log - std::min(log, reserve - disk.free));
}

void storage_effects::perform(drop_log& what) {
    if (writes_.defers(what)) return;
    parts_.log->drop_later(what.before);
    parts_.marks->drop_before(what.before);
}

// The runs before a snapshot are not replayed again. So the decisions about them are in the audit trail
// first.
void storage_effects::perform(write_snapshot& what) {
    if (writes_.has_deferred() && writes_.defers(what)) return;
    auto image = std::make_shared<state_image>(std::move(what.image));
    once_audits_are_durable([this, image] {
        parts_.snapshots->write_later(
            std::move(*image), [weak = driver_.weak_from_this()](result<snapshot_info> written) {
                auto self = weak.lock();
                if (!self || self->closed()) return;
                if (written) {
                    self->happened(snapshot_written{*written, {}});
                } else {
                    const std::uint64_t size = self->storage().snapshots().refused_bytes();
                    self->happened(snapshot_written{{{}, size}, written.error()});
                }
            });
    });
}

void storage_effects::perform(remove_snapshot& what) {
    if (writes_.defers(what)) return;
    auto removed = parts_.snapshots->remove(what.at);
    if (removed) return;
    parts_.environment.events.on(
        {severity::warning, "snapshot.not_removed", to_string(removed.error())});
}

void storage_effects::perform(verify_snapshot& what) {
    parts_.snapshots->verify_later(
        what.at, driver_.options().cluster,
        [weak = driver_.weak_from_this(), at = what.at](const result<void>& good) {
            auto self = weak.lock();
            if (!self || self->closed()) return;
            std::optional<error> failed;
            if (!good) failed = good.error();
            self->happened(snapshot_verified{at, std::move(failed)});
        });
}

void storage_effects::perform(set_aside_snapshot& what) {
    if (writes_.defers(what)) return;
    auto aside = parts_.snapshots->put_aside(what.at);
    parts_.environment.events.on(
        {severity::warning, "snapshot.damaged",
         what.why.detail + ". " +
             (aside ? "The file is kept as " + *aside
                    : "It cannot be put aside: " + to_string(aside.error())) +
             "; another snapshot is written, at the latest with the next change"});
}

void storage_effects::perform(read_state& what) {
    auto data =
        parts_.snapshots->read({what.snapshot.at, what.snapshot.size}, what.offset, what.size);
    result<shared_bytes> got;
    if (data) {
        got = shared_bytes(std::move(*data));
    } else {
        got = fail(data.error());
    }
    driver_.post(state_read{what.session, what.snapshot, what.offset, std::move(got)});
}

void storage_effects::perform(stage_state& what) {
    // A small state may use the reserve, with the snapshot that it becomes: it may bring the deletions.
    const std::uint64_t whole = what.what.snapshot.size;
    if (const auto& budget = driver_.options().disk;
        budget && !budget->fits(disk_use::growth, what.data.view.size()) &&
        !budget->fits(disk_use::small_deletion, 2 * whole - std::min(whole, what.offset)))
        return driver_.happened(staging_failed{{errc::disk_full, "the disk has no space for it"}});
    auto staged = parts_.transfers->append(what.what, what.offset, what.data.view);
    if (!staged) driver_.happened(staging_failed{staged.error()});
}

void storage_effects::perform(join_state& what) {
    auto mine = std::make_shared<state_image>(std::move(what.mine));
    once_audits_are_durable([this, mine] {
        parts_.transfers->join_later(
            std::move(*mine), [weak = driver_.weak_from_this()](result<joined_state> outcome) {
                auto self = weak.lock();
                if (self && !self->closed()) self->happened(state_joined{std::move(outcome)});
            });
    });
}

void storage_effects::perform(join_difference& what) {
    once_audits_are_durable([this, asked = std::move(what)] {
        parts_.transfers->join_difference_later(
            asked.found, asked.newer,
            [weak = driver_.weak_from_this()](result<joined_state> outcome) {
                auto self = weak.lock();
                if (self && !self->closed()) self->happened(state_joined{std::move(outcome)});
            });
    });
}

void storage_effects::perform(work_in_slices& what) {
    driver_.run().post([weak = driver_.weak_from_this(), what]() mutable {
        auto self = weak.lock();
        if (!self || self->closed()) return;
        if (auto work = what.work.lock()) {
            work->step();
            if (work->is_busy()) return self->storage().perform(what);
        }
        self->happened(woken{});
    });
}

void storage_effects::perform(discard_staged&) {
    auto removed = parts_.transfers->discard();
    if (removed) return;
    parts_.environment.events.on(
        {severity::warning, "transfer.not_removed", to_string(removed.error())});
}

void storage_effects::perform(note_mark& what) {
    if (driver_.closed()) return; // an earlier effect of this step has stopped the replica
    parts_.marks->add(what.what);
    for (const auto& waiter : std::exchange(mark_waiters_, {})) waiter(what.what);
}

void storage_effects::perform(record_audit& what) {
    // A replay of the log makes all other entries again.
    bool is_only_record =
        std::ranges::count(what.entries, dropped_by_remove, &audit_entry::strategy) > 0;
    audits_.add(std::move(what.entries));
    if (is_only_record) return once_audits_are_durable([] {});
    if (!writes_.runs_wait()) audits_.write();
}

void storage_effects::once_audits_are_durable(std::function<void()> then) {
    audits_.write();
    parts_.audits->sync_later(
        [weak = driver_.weak_from_this(), then = std::move(then)](result<void> done) {
            auto self = weak.lock();
            if (!self || self->closed()) return;
            if (!done) {
                self->environment().events.on(
                    {severity::warning, "audit.not_synced",
                     "a power cut may lose decisions about conflicts: " + to_string(done.error())});
            }
            then();
        });
}

void storage_effects::find_audits(audit_query query, std::function<void(result<audit_page>)> done) {
    if (driver_.closed()) return done(fail(driver_.why_closed()));
    driver_.run().post(
        [this, weak = driver_.weak_from_this(), query = std::move(query), done = std::move(done)] {
            auto self = weak.lock();
            if (!self || self->closed()) return done(fail(errc::closed, "the replica is closed"));
            // Decisions that readers see may wait with their runs for the identity.
            answer again{[weak, query, done](const result<void>&) {
                             if (auto still = weak.lock())
                                 still->storage().find_audits(query, done);
                         },
                         {}};
            if (audits_.has_waiting() && writes_.defers(again)) return;
            done(parts_.audits->find(query));
        });
}

} // namespace weft
