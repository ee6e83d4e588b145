// What local_changes does about increments of registers, documents and expiry.
#include "replica/local_changes.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>
#include <cmath>

namespace weft {
namespace {

operation operation_at(std::span<const std::string_view> path, type_kind kind, action what,
                       value argument = {}) {
    operation out;
    out.path = path;
    out.type = {kind};
    out.what = what;
    out.argument = std::move(argument);
    return out;
}

bool only_takes_away(const operation& op) {
    return op.what == action::remove || op.what == action::reset || op.what == action::erase ||
           (op.what == action::remove_element && op.type.kind == type_kind::add_wins_set);
}

bool has_expiry(const keyspace& state, std::string_view key) {
    return state.may_hold_expiries() &&
           state.find_record({&key, 1}, {type_kind::expiry}) != nullptr;
}

// What a rule makes of the concurrent values of a register, if that is one number.
std::optional<double> ruled_number(const conflict_index& conflicts,
                                   std::span<const std::string_view> path, const object* there) {
    if (there == nullptr || there->writes()->size() < 2) return std::nullopt;
    auto ruled = conflicts.read(path, {type_kind::lww_register}, *there->writes());
    if (!ruled || ruled->values.size() != 1) return std::nullopt;
    auto number = sum_of(ruled->values.front(), 0.0);
    return number ? number->as_double() : std::nullopt;
}

// Whether readers see an object of that key that can expire.
bool has_object(const keyspace& state, std::string_view key) {
    for (type_kind usual : {type_kind::lww_register, type_kind::map}) { // found without a search
        if (state.root().may_hold(usual) && state.find({&key, 1}, {usual}) != nullptr) return true;
    }
    const auto& all = state.root().children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        if (at->value.live() && at->key.type().kind != type_kind::bounded_counter) return true;
    }
    return false;
}

} // namespace

result<void> local_changes::prepare(operation& op) {
    const keyspace& state = history_.objects();
    std::string_view key = op.path.front();
    if (op.type.kind == type_kind::expiry) return {};
    if (op.type.kind != type_kind::bounded_counter && state.moment_of(key) != never_ms) {
        if (only_takes_away(op)) {
            emptied_.emplace(key);
        } else if (state.find(op.path.first(1), root_type(op.path, op.type)) ==
                   nullptr) { // else it is shown
            if (auto ended = end_expired(key); !ended) return ended;
        }
    }
    bool is_field = op.path.size() > 1 && op.type.kind != type_kind::remove_wins_map;
    bool must_be_there = op.in_document && is_field;
    op.in_document = is_field && container_of(op.path[1]).kind == type_kind::map &&
                     state.creations_of(key) != nullptr;
    if (must_be_there && !op.in_document) {
        return fail(errc::not_found, "no remove_wins_map " + shown(op.path.first(1)) +
                                         ": it was removed, or never put. Only a put of the whole "
                                         "object creates it");
    }
    bool replaces =
        op.what == action::write || op.what == action::retract || op.what == action::resolve;
    if (replaces && op.type.kind == type_kind::lww_register && state.may_hold_sums())
        return take_sums(op.path);
    return {};
}

// ---- registers

result<void> local_changes::take_sums(std::span<const std::string_view> path) {
    const object* there = history_.objects().find_record(path, {type_kind::lww_register});
    if (there == nullptr || there->summed() == nullptr) return {};
    std::vector<sum_row> rows = there->summed()->taken_by(ids_.id());
    if (rows.empty()) return {};
    history_.apply_pending();
    byte_writer out;
    encode_taken(out, rows);
    return history_.apply_own(
        operation_at(path, type_kind::lww_register, action::reset, value::of_bytes(out.view())));
}

result<void> local_changes::add_to_register(operation& op, const object* there) {
    value by = op.argument.kind() == value_kind::null ? value(op.amount) : op.argument;
    if (by.kind() != value_kind::integer && by.kind() != value_kind::real)
        return fail(errc::invalid_argument,
                    to_string(by) + " is no integer of 64 bits, and no fraction");
    const auto* newest = there == nullptr ? nullptr : latest(*there->writes());
    const value zero(0);
    const value& now = newest == nullptr ? zero : newest->payload.content;
    if (!sum_of(now, by)) {
        if (sum_of(now, zero)) return fail(errc::over_limit, "the sum is no number of 64 bits");
        return fail(errc::wrong_type,
                    "it holds a value of kind " + std::string(to_string(now.kind())) +
                        ", and only a finite number is added to; set it to one first");
    }
    bool is_whole = by.kind() == value_kind::integer;
    register_increment what;
    what.by =
        is_whole ? number_sum{by.as_int().value_or(0)} : number_sum{0, by.as_double().value_or(0)};
    if (const summed_register* sums = there == nullptr ? nullptr : there->summed()) {
        // A row lives or goes as a whole, so all of it must have seen the same creations.
        const creation_store* made =
            op.in_document ? history_.objects().creations_of(op.path[0]) : nullptr;
        what = sums->increment(ids_.id(), what.by,
                               made == nullptr ? 0 : made->newest_beginning(ids_.id()));
    }
    increment_.clear();
    encode(increment_, what);
    op.argument = value::lent(value_kind::binary, increment_.view());
    op.amount = what.by.whole;
    std::optional<double> before = ruled_number(arbiter_.conflicts(), op.path, there);
    if (auto applied = history_.apply_own(op); !applied || !before) return applied;
    // The increment counts in each of the concurrent values. With most rules the result then grows by exactly
    // the increment.
    double wanted = *before + by.as_double().value_or(static_cast<double>(op.amount));
    auto after =
        ruled_number(arbiter_.conflicts(), op.path, history_.objects().find(op.path, op.type));
    if (!after || std::abs(*after - wanted) <= 1e-9 * std::abs(wanted)) return {};
    return fail(errc::wrong_type,
                "it holds concurrent values, and their rule would count the increment "
                "otherwise than once; set it to one value first");
}

result<void> local_changes::forget(std::span<const std::string_view> path, replica_id whose) {
    history_.apply_pending();
    operation op = operation_at(path, type_kind::lww_register, action::forget);
    op.extra = std::make_unique<operation_extra>();
    op.extra->to = whose;
    return history_.apply_own(op);
}

// ---- documents

// A new document is marked as never expiring, so that an expiry meant for an earlier document does not apply
// to it.
result<void> local_changes::create_document(const operation& op) {
    auto made = history_.apply_own(op);
    if (!made || history_.objects().moment_of(op.path.front()) != never_ms) return made;
    return write_moment(op.path.front(), never_ms);
}

// ---- expiry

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
    history_.apply_pending();
    const keyspace& state = history_.objects();
    if (!state.is_hidden(key) && (has_object(state, key) || emptied_.contains(key))) return {};
    if (auto written = write_moment(key, never_ms); !written) return written;
    return remove_objects(key);
}

result<void> local_changes::remove_moment(std::string_view key) {
    return history_.apply_own(operation_at({&key, 1}, type_kind::expiry, action::remove));
}

result<void> local_changes::remove_expired(std::string_view key) {
    history_.apply_pending();
    if (auto removed = remove_moment(key); !removed) return removed;
    return remove_objects(key);
}

result<void> local_changes::drop_unused_moment(std::string_view key) {
    const keyspace& state = history_.state(); // a remove that is kept may be pending
    if (!has_expiry(state, key) || state.is_hidden(key) || has_object(state, key)) return {};
    return remove_moment(key);
}

result<void> local_changes::change_expiry(const operation& op) {
    const keyspace& state = history_.objects();
    std::string_view key = op.path.front();
    if (op.what == action::reset) return state.is_hidden(key) ? end_expired(key) : result<void>();
    if (op.what == action::remove)
        return has_expiry(state, key) ? remove_moment(key) : result<void>();
    if (!op.argument.as_time_ms())
        return fail(errc::invalid_argument, shown(op.path) + ": an expiry is a timestamp");
    if (has_object(state, key)) return write_moment(key, std::max<std::int64_t>(moment_in(op), 1));
    if (state.find(op.path, {type_kind::bounded_counter}) != nullptr)
        return fail(errc::wrong_type,
                    shown(op.path) + " is a bounded counter, and those do not expire");
    return fail(first_state_.awaits() ? errc::outdated : errc::not_found,
                "no object " + shown(op.path) + ": write it first, in the same change if you like");
}

} // namespace weft
