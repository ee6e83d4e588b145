// How local changes keep within the budgets for memory.
#include "replica/history/local_changes.hpp"
#include "replica/state/operation_checks.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

std::uint64_t bytes_of_shapes(const keyspace& state) {
    return state.is_paged() ? state.cold()->flat().tables().memory_bytes() : 0;
}

} // namespace

void local_changes::count_memory(std::uint64_t undo_bytes) {
    if (!options_.memory) return;
    const cold_keys* cold = history_.objects().cold();
    const std::uint64_t reserved = cold != nullptr ? cold->reserved_bytes() : 0;
    const std::uint64_t counted = history_.state_bytes() - history_.saved_bytes() +
                                  bytes_of_shapes(history_.objects()) +
                                  history_.own().pending_state_bytes();
    const std::uint64_t for_thawing = cold != nullptr ? cold->spared_bytes() : 0; // in `counted`
    counted_.count(*options_.memory, counted + undo_bytes + reserved, reserved + for_thawing);
}

std::uint64_t local_changes::state_bytes_in(std::uint64_t memory_bytes) const {
    std::uint64_t all = std::min(memory_bytes, UINT64_MAX / 2) + history_.saved_bytes();
    // The system's limit can drop faster than keys are packed. Writers then pack more than they add.
    if (options_.cache && options_.memory->is_of_system() &&
        !options_.cache->exempts(history_.objects()))
        all += std::min(options_.cache->usage().hot_bytes, history_.objects().evictable_bytes());
    const cold_keys* cold = history_.objects().cold();
    return all - std::min(all, bytes_of_shapes(history_.objects()) +
                                   (cold != nullptr ? cold->reserved_bytes() : 0));
}

bool local_changes::needs_room() {
    count_memory();
    has_refused_ = has_refused_ && history_.state_bytes() > options_.state_bytes_max;
    return has_refused_ || (options_.memory && options_.memory->needs_room());
}

// weft's own entries are small, and are written also when the state is full.
bool local_changes::make_room() {
    constexpr std::size_t freed_max = 1'000; // for one write
    if (writes_reserved_) return true;
    if (history_.own().has_pending()) history_.apply_pending();
    for (std::size_t freed = 0; history_.state_bytes() > allowed_bytes_ || allowed_bytes_ == 0;
         ++freed) {
        if (freed >= freed_max || !free_one_ || !free_one_()) return false;
    }
    return true;
}

result<void> local_changes::check_further(const operation& op) {
    if (further_checks_.disk) {
        if (auto room = check_disk(op); !room) return room;
    }
    if (device_.is_one) {
        if (auto good = check_on_device(op); !good) return good;
    }
    return history_.objects().packs_keys() ? check_unpacking(op.path.front()) : result<void>();
}

// A change may be rolled back, so none of its keys can be packed before it ends. A few bytes of operations
// can thus unpack the whole state.
result<void> local_changes::check_unpacking(std::string_view key) {
    constexpr std::uint64_t checked_every_bytes = 1U << 20U;
    constexpr std::uint64_t refused_bytes_min = 8U << 20U;
    unpacked_blocks& unpacked = further_checks_.unpacked;
    if (key == unpacked.last_key || !options_.memory || allowed_bytes_ == UINT64_MAX ||
        writes_reserved_)
        return {};
    if (unpacked.is_full)
        return fail(errc::over_limit,
                    "the first " + std::to_string(unpacked.keys) + " keys of this change take " +
                        std::to_string(unpacked.taken_bytes >> 20U) +
                        " MiB when they are unpacked, and the system has no more memory for this "
                        "process. Nothing was changed: write fewer keys in one change");
    const keyspace& state = history_.objects();
    unpacked.last_key = key;
    if (unpacked.keys++ == 0) { // one key cannot be split
        unpacked.begun_bytes = state.memory_bytes();
        unpacked.thawed_before = state.cold()->thawed_bytes();
        return {};
    }
    unpacked.unchecked_bytes += state.cold()->block_bytes_of(key);
    if (unpacked.unchecked_bytes < checked_every_bytes) return {};
    unpacked.unchecked_bytes = 0;
    history_.apply_pending();
    // What was overwritten or deleted has left the state, but is kept for a rollback.
    const std::uint64_t thawed = state.cold()->thawed_bytes() - unpacked.thawed_before;
    const std::uint64_t held = std::max(unpacked.begun_bytes + thawed, state.memory_bytes());
    unpacked.taken_bytes = held - unpacked.begun_bytes;
    if (unpacked.taken_bytes < refused_bytes_min) return {};
    count_memory(held - state.memory_bytes());
    const memory_budget& all = *options_.memory;
    unpacked.is_full = all.is_of_system() && all.used_bytes() >= all.limit_bytes();
    return {};
}

result<void> local_changes::check_on_device(const operation& op) const {
    if (op.type.kind == type_kind::bounded_counter)
        return fail(errc::forbidden,
                    "a device cannot change a bounded counter: that needs a member");
    if (device_.quota && device_.is_over_quota && needs_quota(op))
        return fail(over_quota({options_.name, *device_.quota}, device_.usage, history_.objects(),
                               "remove something"));
    return {};
}

result<void> local_changes::check_attaching_on_device(const operation& op) {
    const keyspace& state = history_.state();
    if (!is_attaching_of_device(op, options_.name, state)) {
        return fail(errc::forbidden, "a device cannot change what the area lists about an "
                                     "attachment: attach this file at a member");
    }
    std::uint64_t added = newly_attached_bytes(op, state);
    if (added == 0 || allowed_bytes_ == UINT64_MAX || !device_.quota) return {};
    return check_attachment_quota({options_.name, *device_.quota}, history_.usage(), added);
}

error local_changes::note_refusal(std::uint64_t held_bytes) {
    if (allowed_bytes_ >= options_.state_bytes_max) {
        has_refused_ = true;
        return {errc::over_budget, "the state holds " + std::to_string(held_bytes) +
                                       " bytes, its limit is " +
                                       std::to_string(options_.state_bytes_max) +
                                       "; remove something or raise the limit"};
    }
    memory_budget& all = *options_.memory;
    all.note_refusal();
    const std::string despite_packing =
        !options_.cache ? ""
                        : ". Keys that expire or take over " +
                              std::to_string(limits::packed_key_bytes_max >> 20U) +
                              " MiB must fit in memory; 'weft status' shows what cannot be packed";
    return {errc::over_budget,
            "the states of all areas hold " + std::to_string(all.shown_bytes()) + " bytes, " +
                (all.is_of_system()
                     ? "and the system has no more memory for this process; remove something or "
                       "give it more"
                     : "their limit is " + std::to_string(all.shown_limit_bytes()) +
                           "; remove something or raise --memory-bytes-max") +
                despite_packing};
}

// What a write adds is known only when it is applied. A refusal fails the change, which is then rolled back.
result<void> local_changes::write_without_growth(operation&& op, const std::string& where) {
    std::uint64_t held_bytes = history_.state_bytes();
    count_memory();
    if (auto written = prepare_and_write(std::move(op)); !written) return written;
    history_.apply_pending();
    if (history_.state_bytes() <= std::max(begun_bytes_, allowed_bytes_)) return {};
    error why = note_refusal(held_bytes);
    return fail(why.code, where + why.detail);
}

} // namespace weft
