#include "replica/runtime/checkpointer.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/state_release.hpp"

namespace weft {
namespace {

constexpr std::int64_t checkpoint_poll_ms = 5'000;
constexpr std::int64_t snapshot_check_begins_ms = 10'000;
constexpr std::uint64_t checked_at_start_bytes = 16U << 20U; // a program may run only briefly

// Up to this, a replay is short enough. A checkpoint has the hot keys and the table, so a larger one waits
// for more work. Tiny budgets get frequent ones, so that tests meet many.
std::uint64_t work_between_checkpoints(const keyspace& state, std::uint64_t cache_bytes) {
    return std::max(std::clamp<std::uint64_t>(cache_bytes / 16, 2'000, 400'000),
                    state.memory_bytes() / 100);
}

} // namespace

struct checkpointer::attempt {
    enum class phase : std::uint8_t { frozen, running, awaits_log };

    attempt(block_store& store, checkpoint content, progress reached)
        : writer(store, std::move(content)), upto(reached) {}

    checkpoint_writer writer;
    progress upto;
    phase now = phase::frozen;
    block_store::file_list named;
};

checkpointer::checkpointer(driver& of, core& started, block_store& store)
    : driver_(of), store_(store), oldest_change_(started.data.history.oldest_replayed().value_or(
                                      hlc::at_ms(of.environment().time.wall_ms()))),
      next_poll_(of.now().after_ms(checkpoint_poll_ms)) {
    if (!store_.has_checkpoint()) return;
    saved_ = progress{.at = started.data.history.loaded_at()};
    verifies_at_ = of.now().after_ms(snapshot_check_begins_ms);
    snapshots& taken = started.data.snapshots;
    taken.doubt_newest();
    if (of.options().was_checked_lately) {
        verifies_at_ = instant::never();
        return;
    }
    const auto& all = taken.kept().snapshots();
    if (!all.empty() && all.back().size_bytes <= checked_at_start_bytes) taken.verify_newest();
}

checkpointer::progress checkpointer::progress_of(const core& of) {
    const history& kept = of.data.history;
    return {kept.objects().packs_keys() ? kept.objects().cold()->work() : 0, kept.tail().end(),
            kept.replacements()};
}

bool checkpointer::is_due(const core& of, bool is_idle) const {
    const keyspace& state = of.data.history.objects();
    const auto& snapshots = of.data.snapshots.kept().snapshots();
    // The log before a snapshot goes with the next one.
    if (!saved_ || (!snapshots.empty() && snapshots.back().at > saved_->at)) return true;
    if (is_idle && store_.keeps_dead_file()) return true;
    const std::uint64_t enough =
        work_between_checkpoints(state, driver_.options().cache->budget_bytes());
    return state.cold()->work() - saved_->work >= (is_idle ? enough / 8 : enough);
}

checkpoint checkpointer::freeze(core& of) const {
    byte_writer removals;
    of.data.arbiter.documents().save(removals);
    of.data.arbiter.losses().save(removals);
    return {of.data.history.image(), of.data.history.base(), oldest_change_, removals.take()};
}

void checkpointer::before_step(core& locked) {
    history& kept = locked.data.history;
    if (saved_ && saved_->replacements != kept.replacements()) saved_.reset();
    replacements_ = kept.replacements();
    const instant now = driver_.now();
    if (now >= next_poll_) poll(locked);
    if (attempt_) {
        if (attempt_->now == attempt::phase::awaits_log) locked.data.durability.ask_for_sync();
        return;
    }
    const keyspace& state = kept.objects();
    if (!state.packs_keys() || now < not_before_ || !is_due(locked, is_idle_)) return;
    if (!checkpoint_codec::is_on_disk(state) || locked.data.pager.is_behind() ||
        locked.data.durability.disk_full() || store_.is_spilling())
        return;
    kept.seal();
    is_idle_ = false;
    attempt_ = std::make_shared<attempt>(store_, freeze(locked), progress_of(locked));
    locked.basics.step.ask(end_log_segment{attempt_->upto.at});
    locked.basics.step
        .store_identity(); // it has the newest stamps, which no replay will find any more
    locked.data.durability.ask_for_sync();
}

void checkpointer::poll(core& locked) {
    const instant now = driver_.now();
    next_poll_ = now.after_ms(checkpoint_poll_ms);
    has_polled_ = true;
    const std::uint64_t work = progress_of(locked).work;
    is_idle_ = std::exchange(polled_work_, work) == work;
    if (now >= verifies_at_) {
        verifies_at_ = instant::never();
        locked.data.snapshots.verify_newest();
    }
    // A rebuild may need the damaged part of the log, unless a newer snapshot takes its place.
    if (saved_ && !driver_.storage().problem().empty() && !std::exchange(knows_damage_, true))
        locked.data.snapshots.replace_lost();
}

void checkpointer::discard() {
    attempt_.reset();
    saved_.reset();
    store_.set_checkpoint(std::nullopt);
}

void checkpointer::after_step() {
    if (store_.is_spilling()) discard();
    if (attempt_ && attempt_->upto.replacements != replacements_) attempt_.reset();
    if (!attempt_ && !saved_ && store_.has_checkpoint()) store_.set_checkpoint(std::nullopt);
    if (std::exchange(has_polled_, false)) {
        store_.remove_unused();
        if (const auto why = store_.refusal()) {
            warn(*why);
            if (store_.keeps_dead_file())
                saved_.reset(); // space counts for more than a quick start
        }
        store_.retry();
    }
    if (!attempt_) return;
    if (attempt_->now == attempt::phase::frozen) {
        attempt_->now = attempt::phase::running;
        write_some({});
    } else if (attempt_->now == attempt::phase::awaits_log &&
               driver_.log().durable_end() >= attempt_->upto.at) {
        attempt_->now = attempt::phase::running;
        driver_.storage().once_audits_are_durable(
            [next = then(&checkpointer::sync_next)] { next({}); });
    }
}

std::function<void(const result<void>&)> checkpointer::then(attempt_step next) {
    return [this, next, current = std::weak_ptr(attempt_)](const result<void>& outcome) {
        if (!current.expired()) (this->*next)(outcome);
    };
}

void checkpointer::write_some(const result<void>& /*before*/) {
    if (auto written = attempt_->writer.write_some(); !written) return give_up(written.error());
    if (!attempt_->writer.is_written())
        return driver_.run().post([next = then(&checkpointer::write_some)] { next({}); });
    release_later(driver_.run(), attempt_->writer.take_hot_keys());
    attempt_->now = attempt::phase::awaits_log;
    driver_.post(woken{});
}

void checkpointer::sync_next(const result<void>& before) {
    if (!before) {
        attempt_->writer.note_failed_sync();
        return give_up(before.error());
    }
    if (file* next = attempt_->writer.next_to_sync())
        return next->sync_later(then(&checkpointer::sync_next));
    auto named = attempt_->writer.commit();
    if (!named) return give_up(named.error());
    attempt_->named = std::move(*named);
    store_.folder()->sync_later(then(&checkpointer::finish));
}

// If the folder was not synced, a power cut may bring back a checkpoint without its files. A start sees that.
void checkpointer::finish(const result<void>& /*before*/) {
    saved_ = attempt_->upto;
    store_.set_checkpoint(std::move(attempt_->named));
    attempt_.reset();
    has_warned_ = false;
}

void checkpointer::give_up(const error& why) {
    attempt_.reset();
    not_before_ = driver_.now().after_ms(checkpoint_poll_ms);
    warn(why);
}

void checkpointer::warn(const error& why) {
    if (std::exchange(has_warned_, true)) return;
    driver_.environment().events.on(
        {severity::warning, "blocks.not_written",
         to_string(why) +
             ". Nothing is lost, but packed keys may stay in memory, and the next "
             "start may be slow. " +
             (why.code == errc::over_limit ? "Raise that limit"
                                           : "Make space, or check the disk")});
}

// Hot keys are packed first, because a start would have to load them. The other areas wait meanwhile, so an
// area that closes alone packs only few.
void checkpointer::write_last(bool member_closes) try {
    constexpr std::uint64_t quickly_loaded_bytes = 2U << 20U;
    bool has_shrunk = false;
    auto last = driver_.on_loop([&]() -> std::optional<checkpoint> {
        core& closed = driver_.unlocked_core();
        const keyspace& state = closed.data.history.objects();
        if (saved_ && saved_->replacements != closed.data.history.replacements()) saved_.reset();
        has_shrunk = state.packs_keys() && closed.is_area() &&
                     state.state_bytes() < driver_.options().cache->area_bytes_min();
        if (!state.packs_keys() || has_shrunk) return std::nullopt;
        // A start reads the whole segment in which its checkpoint lies.
        if (member_closes && saved_ && driver_.log().seek(closed.applied()) > saved_->at)
            return freeze(closed);
        if (!is_due(closed, true) &&
            (!member_closes || state.evictable_bytes() < 2 * quickly_loaded_bytes))
            return std::nullopt;
        return freeze(closed);
    });
    if (has_shrunk)
        warn_of_kept_blocks(store_.folder()->erase_area(driver_.area()),
                            driver_.environment().events);
    if (!last) return;
    keyspace& state = last->image.objects;
    state.evict(driver_.options().cache, quickly_loaded_bytes,
                (member_closes ? 64 : 1) * quickly_loaded_bytes, driver_.now().ms_since({}));
    if (!checkpoint_codec::is_on_disk(state)) return;
    checkpoint_writer out(store_, std::move(*last));
    result<void> done = driver_.storage().sync_audits_now();
    while (done && !out.is_written()) done = out.write_some();
    while (file* next = done ? out.next_to_sync() : nullptr) done = next->sync();
    auto named = done ? out.commit() : fail(done.error());
    if (!named) return warn(named.error());
    store_.set_last_checkpoint(std::move(*named));
} catch (const unreadable_block& why) {
    warn(why.error());
}

} // namespace weft
