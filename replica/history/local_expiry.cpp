// What local_changes does about expiry.
#include "base/reserved_key.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>

namespace weft {
namespace {

// A write that carries a moment searches the pending ones for it.
constexpr std::size_t pending_moments_max = 64;

bool only_takes_away(const operation& op) {
    return op.what == action::remove || op.what == action::reset || op.what == action::erase ||
           (op.what == action::remove_element && op.type.kind == type_kind::add_wins_set);
}

} // namespace

// A write whose caller gives the expiry with it.
result<void> local_changes::apply_expiring(operation&& op) {
    std::string_view key = op.path.front();
    value moment = value::of_time_ms(std::exchange(op.moment, 0));
    if (auto written = apply(std::move(op)); !written) return written;
    return apply(operation_at({&key, 1}, type_kind::expiry, action::write, std::move(moment)));
}

// Whether `op` writes the expiry of the key that the operation before it wrote, and became a part of that.
bool local_changes::joins_last_write(const operation& op) {
    if (op.what != action::write || op.path.size() != 1) return false;
    // A joined moment ends if its write is not the last one. But a rule may choose that write.
    if (const rule* by = arbiter_.conflicts().rules().find_how(op.path, {});
        by != nullptr && by->how.value_or(resolver()).name() != "last_writer_wins")
        return false;
    std::int64_t moment_ms = op.argument.as_time_ms().value_or(0);
    return moment_ms > history_.now_ms() && history_.set_moment(op.path.front(), moment_ms);
}

// Ends an expired object before `op` writes its key, and lets `op` carry the moment that it sees.
result<void> local_changes::prepare_expiry(operation& op) {
    const keyspace& state = history_.objects();
    std::string_view key = op.path.front();
    if (op.type.kind == type_kind::bounded_counter || is_reserved(key)) return {};
    // The moment of a write that has lost would count again once that write is replaced.
    if (state.expiries().has_beaten_moment(state.resident(), key)) {
        if (auto removed = remove_moment(key); !removed) return removed;
    }
    std::size_t pending = history_.own().pending().moments();
    bool is_plain = op.what == action::write && op.path.size() == 1;
    if (is_plain &&
        state.may_hold_sums()) { // the write first takes a sum away, and with it the object
        const object* there = state.find_record(op.path, {type_kind::lww_register});
        is_plain = there == nullptr || there->summed() == nullptr;
    }
    if (is_plain && emptied_.empty() && !state.is_hidden(key)) {
        if (pending >= pending_moments_max) history_.apply_pending();
        carries_later_ = true;
        return {};
    }
    if (pending > 0) history_.apply_pending();
    std::int64_t moment_ms = state.moment_of(key);
    if (moment_ms == never_ms) return drop_outlived_moments(key);
    if (only_takes_away(op)) {
        emptied_.emplace(key);
        return {};
    }
    if (state.find(op.path.first(1), root_type(op.path, op.type)) == nullptr) { // else it is shown
        if (auto ended = end_expired(key); !ended) return ended;
        moment_ms = state.moment_of(key);
    }
    if (moment_ms != never_ms) op.moment = carried(moment_ms);
    return {};
}

// Carried moments that a write has outlived decide nothing any more, and cost each later write a search.
result<void> local_changes::drop_outlived_moments(std::string_view key) {
    const keyspace& state = history_.objects();
    if (!state.expiries().had_carried() || state.is_flat(key) ||
        !state.moments_of(key).is_only_carried())
        return {};
    return remove_moment(key);
}

result<void> local_changes::write_moment(std::string_view key, std::int64_t moment_ms) {
    return history_.apply_own(
        operation_at({&key, 1}, type_kind::expiry, action::write, value::of_time_ms(moment_ms)));
}

result<void> local_changes::remove_objects(std::string_view key) {
    for (type_id type : history_.objects().types_at({&key, 1})) {
        if (type.kind == type_kind::bounded_counter) continue;
        operation removal = operation_at({&key, 1}, type.kind, action::remove);
        removal.type = type;
        ends_expired_ = true;
        auto done = write(std::move(removal));
        ends_expired_ = false;
        if (!done) return done;
    }
    return {};
}

// Ends an expired object, so that the next write makes a new one. The new object is marked as never expiring,
// so that a concurrent expiry for the old one does not apply to it.
result<void> local_changes::end_expired(std::string_view key) {
    const keyspace& state = history_.state();
    if (!state.is_hidden(key) && (state.shows_expirable(key) || emptied_.contains(key))) return {};
    if (auto written = write_moment(key, never_ms); !written) return written;
    return remove_objects(key);
}

result<void> local_changes::remove_moment(std::string_view key) {
    if (auto marked = write_start_mark(); !marked) return marked;
    return history_.apply_own(operation_at({&key, 1}, type_kind::expiry, action::remove));
}

result<void> local_changes::remove_expired(std::string_view key) {
    if (auto removed = remove_moment(key); !removed) return removed;
    return remove_objects(key);
}

result<void> local_changes::drop_unused_moment(std::string_view key) {
    const keyspace& state = history_.state(); // a remove that is kept may be pending
    if (state.moments_of(key).empty() || state.is_hidden(key) || state.shows_expirable(key))
        return {};
    return remove_moment(key);
}

result<void> local_changes::change_expiry(const operation& op) {
    const keyspace& state = history_.objects();
    std::string_view key = op.path.front();
    if (op.what == action::reset) return state.is_hidden(key) ? end_expired(key) : result<void>();
    if (op.what == action::remove)
        return state.moments_of(key).empty() ? result<void>() : remove_moment(key);
    if (!op.argument.as_time_ms())
        return fail(errc::invalid_argument, shown(op.path) + ": an expiry must be a timestamp");
    if (state.shows_expirable(key))
        return write_moment(key, std::max<std::int64_t>(moment_in(op), 1));
    if (state.find(op.path, {type_kind::bounded_counter}) != nullptr)
        return fail(errc::wrong_type,
                    shown(op.path) + " is a bounded counter, and those do not expire");
    return fail(initial_sync_.awaits() ? errc::outdated : errc::not_found,
                "no object " + shown(op.path) + ": write it first, in the same change if you like");
}

} // namespace weft
