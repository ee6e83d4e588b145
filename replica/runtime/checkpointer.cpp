#include "replica/runtime/checkpointer.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/state_release.hpp"

namespace weft {
namespace {

constexpr std::int64_t checkpoint_poll_ms = 5'000;
constexpr std::int64_t snapshot_check_begins_ms = 10'000;
constexpr std::uint64_t checked_at_start_bytes = 16U << 20U; // a program may run only briefly
constexpr std::uint64_t quiet_work = 2'000; // between two polls, of a state without blocks

// Up to this, a replay is short enough. A checkpoint has the hot keys and the table, so a larger one waits
// for more work. Tiny budgets get frequent ones, so that tests meet many.
std::uint64_t work_between_checkpoints(const keyspace& state, std::uint64_t cache_bytes) {
    // A flat key counts thrice, because a checkpoint writes about as much as it takes in memory.
    const std::uint64_t flat_bytes = state.packs_keys() ? state.cold()->flat().memory_bytes() : 0;
    return std::max(std::clamp<std::uint64_t>(cache_bytes / 16, 2'000, 400'000),
                    (state.memory_bytes() + (2 * flat_bytes)) / 100);
}

} // namespace

struct checkpointer::attempt {
    enum class phase : std::uint8_t { frozen, running, awaits_log };

    std::optional<checkpoint> content; // until the writer takes it
    std::optional<checkpoint_writer> writer;
    progress upto;
    phase now = phase::frozen;
    block_store::file_list named;
};

checkpointer::checkpointer(driver& of, core& started, block_store& store)
    : driver_(of), store_(store), oldest_change_(started.data.history.oldest_replayed().value_or(
                                      hlc::at_ms(of.environment().time.wall_ms()))),
      next_poll_(of.now().after_ms(checkpoint_poll_ms)) {
    if (!store_.has_checkpoint()) return;
    saved_ = progress_of(started);
    saved_->at = started.data.history.loaded_at();
    saved_->operations -=
        std::min(saved_->operations, std::exchange(saved_->work, 0) / 2); // replayed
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

std::uint64_t checkpointer::progress::work_since(const progress& before) const {
    return std::max(work - std::min(work, before.work),
                    2 * (operations - std::min(operations, before.operations)));
}

checkpointer::progress checkpointer::progress_of(const core& of) {
    const history& kept = of.data.history;
    const keyspace& state = kept.objects();
    return {state.packs_keys() ? state.cold()->work() : 0, kept.tail().end(), kept.replacements(),
            kept.applied().operations_beyond({}), state.packs_keys() ? state.evictable_bytes() : 0};
}

bool checkpointer::is_due(const core& of, bool is_idle) const {
    const keyspace& state = of.data.history.objects();
    const auto& snapshots = of.data.snapshots.kept().snapshots();
    // The log before a snapshot goes with the next one.
    if (!saved_ || (!snapshots.empty() && snapshots.back().at > saved_->at)) return true;
    const bool has_blocks = state.packs_keys() && !of.data.pager.is_unpacking();
    if (is_idle && has_blocks && store_.keeps_dead_file()) return true;
    const std::uint64_t enough =
        work_between_checkpoints(state, driver_.options().cache->budget_bytes());
    const progress reached = state.packs_keys() ? progress{state.cold()->work()} : progress_of(of);
    return reached.work_since(*saved_) >= (is_idle ? enough / 8 : enough);
}

bool checkpointer::has_room_for_copy(const keyspace& state) const {
    return store_.takes_blocks() && store_.folder()->make(false) &&
           store_.folder()->check_room(state.state_bytes() / 2, false);
}

bool checkpointer::pack_some(keyspace& copy) const {
    const std::shared_ptr<key_cache>& cache = driver_.options().cache;
    const std::uint64_t goal_bytes = cache->area_bytes_min() / 16;
    const bool begins = !copy.packs_keys();
    const std::uint64_t before_bytes = copy.evictable_bytes();
    copy.evict(cache, goal_bytes, evicted_at_once_bytes, driver_.now().ms_since({}),
               begins ? store_.branch(0) : nullptr);
    return checkpoint_codec::is_on_disk(copy) && copy.evictable_bytes() > goal_bytes &&
           (begins || copy.evictable_bytes() < before_bytes);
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
    const bool packs = state.packs_keys();
    const bool is_idle = packs ? is_idle_ : std::exchange(is_idle_, false);
    if ((!packs && !is_idle) || now < not_before_ || locked.data.pager.is_unpacking() ||
        !is_due(locked, is_idle))
        return;
    if ((packs ? !checkpoint_codec::is_on_disk(state) : !has_room_for_copy(state)) ||
        locked.data.pager.is_behind() || locked.data.durability.disk_full() || store_.is_spilling())
        return;
    kept.seal();
    is_idle_ = false;
    attempt_ = std::make_shared<attempt>();
    attempt_->content = freeze(locked);
    attempt_->upto = progress_of(locked);
    locked.basics.step.ask(end_log_segment{attempt_->upto.at});
    locked.basics.step
        .store_identity(); // it has the newest stamps, which no replay will find any more
    locked.data.durability.ask_for_sync();
}

void checkpointer::poll(core& locked) {
    const instant now = driver_.now();
    next_poll_ = now.after_ms(checkpoint_poll_ms);
    has_polled_ = true;
    const keyspace& state = locked.data.history.objects();
    const bool is_wanted = driver_.options().cache->wants_checkpoint(state);
    const progress reached = progress_of(locked);
    const std::uint64_t work = reached.work_since(std::exchange(polled_, reached));
    is_idle_ = is_wanted && work <= (state.packs_keys() ? 0 : quiet_work);
    // Space counts for more than a quick start.
    if (saved_ && !state.packs_keys() && (!is_wanted || !store_.folder()->check_room(0, false)))
        saved_.reset();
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
        attempt_->content->image.objects.packs_keys() ? write_some({}) : pack_copy({});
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

void checkpointer::pack_copy(const result<void>& /*before*/) try {
    keyspace& copy = attempt_->content->image.objects;
    if (pack_some(copy))
        return driver_.run().post([next = then(&checkpointer::pack_copy)] { next({}); });
    if (checkpoint_codec::is_on_disk(copy)) return write_some({});
    give_up(
        store_.refusal().value_or(error{errc::io_failed, "the folder of blocks cannot be made"}));
} catch (const unreadable_block& why) {
    give_up(why.error());
}

void checkpointer::write_some(const result<void>& /*before*/) {
    if (!attempt_->writer)
        attempt_->writer.emplace(store_, *std::exchange(attempt_->content, std::nullopt));
    if (auto written = attempt_->writer->write_some(); !written) return give_up(written.error());
    if (!attempt_->writer->is_written())
        return driver_.run().post([next = then(&checkpointer::write_some)] { next({}); });
    release_later(driver_.run(), attempt_->writer->take_hot_keys());
    attempt_->now = attempt::phase::awaits_log;
    driver_.post(woken{});
}

void checkpointer::sync_next(const result<void>& before) {
    if (!before) {
        attempt_->writer->note_failed_sync();
        return give_up(before.error());
    }
    if (file* next = attempt_->writer->next_to_sync())
        return next->sync_later(then(&checkpointer::sync_next));
    auto named = attempt_->writer->commit();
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
        const key_cache& cache = *driver_.options().cache;
        has_shrunk = state.state_bytes() < cache.area_bytes_min() &&
                     (state.packs_keys() ? closed.is_area() : store_.has_checkpoint());
        if (has_shrunk || !cache.wants_checkpoint(state) ||
            (!state.packs_keys() && (!member_closes || !has_room_for_copy(state))))
            return std::nullopt;
        if (is_due(closed, true)) return freeze(closed);
        if (!member_closes) return std::nullopt;
        // Keys that came from the blocks of the last checkpoint are still there.
        const bool has_many = state.evictable_bytes() >= 2 * quickly_loaded_bytes;
        if (!state.packs_keys() || (has_many && closed.data.pager.is_unpacking())) {
            if (saved_->hot_bytes < 2 * quickly_loaded_bytes) return std::nullopt;
        } else if (!has_many && driver_.log().seek(closed.applied()) <= saved_->at) {
            return std::
                nullopt; // otherwise a start reads the whole segment in which the checkpoint lies
        }
        return freeze(closed);
    });
    if (has_shrunk)
        warn_of_kept_blocks(store_.folder()->erase_area(driver_.area()),
                            driver_.environment().events);
    if (!last) return;
    keyspace& state = last->image.objects;
    if (state.packs_keys()) {
        state.evict(driver_.options().cache, quickly_loaded_bytes,
                    (member_closes ? 64 : 1) * quickly_loaded_bytes, driver_.now().ms_since({}));
    } else {
        while (pack_some(state)) {
        }
    }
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
