// What local_changes does about increments of registers, and documents.
#include "base/limits.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace weft {
namespace {

// What a rule makes of the concurrent values of a register, if that is one number.
std::optional<double> ruled_number(const conflict_index& conflicts,
                                   std::span<const std::string_view> path, const object* there) {
    if (there == nullptr || there->writes()->size() < 2) return std::nullopt;
    auto ruled = conflicts.read(path, {type_kind::lww_register}, *there->writes());
    if (!ruled || ruled->values.size() != 1) return std::nullopt;
    auto number = sum_of(ruled->values.front(), 0.0);
    return number ? number->as_double() : std::nullopt;
}

} // namespace

result<void> local_changes::prepare(operation& op) {
    const keyspace& state = history_.objects();
    std::string_view key = op.path.front();
    if (op.type.kind == type_kind::expiry) return {};
    if (auto ready = prepare_expiry(op); !ready) return ready;
    bool is_field = op.path.size() > 1 && op.type.kind != type_kind::remove_wins_map;
    bool must_be_there = op.in_document && is_field;
    op.in_document =
        is_field && container_of(op.path[1]).kind == type_kind::map && state.is_document(key);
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

// What a rule reads as removed is absent, so a write at or below it must begin anew. Otherwise an increment
// would add to the hidden value, another type would clash with it, and a new map would inherit its expiry.
result<void> local_changes::remove_ruled_out(const operation& op) {
    const conflict_index& conflicts = arbiter_.conflicts();
    auto first = conflicts.in_memory().lower_bound(
        {{std::string(op.path.front())}, conflict_index::whole_name});
    if (!conflicts.may_hide() || first == conflicts.in_memory().end() ||
        first->first.path.front() != op.path.front())
        return {};
    history_.apply_pending();
    for (std::size_t depth = 1; depth <= op.path.size(); ++depth) {
        auto path = op.path.first(depth);
        if (is_member_name(path.back())) break; // rules do not apply to sorted sets
        for (type_id type : history_.objects().types_at(path)) {
            const object* there = history_.objects().find(path, type);
            if (there == nullptr ||
                !is_ruled_out(*there, type, path.first(depth - 1), path.back(), conflicts))
                continue;
            operation removal = operation_at(path, type.kind, action::remove);
            removal.type = type;
            if (auto done = apply(std::move(removal)); !done) return done;
            history_.apply_pending();
        }
    }
    return {};
}

// ---- registers

// A remove and a resolution say what they mean, whatever this replica reads.
result<void> local_changes::check_decidable(const operation& op) {
    const conflict_index& conflicts = arbiter_.conflicts();
    if (!conflicts.rules().may_lack_function() ||
        (op.what != action::write && op.what != action::increment) || !is_register(op.type.kind) ||
        !conflicts.has_conflicts(op.path.front()))
        return {};
    history_.apply_pending();
    const object* there = history_.objects().find(op.path, op.type);
    return there == nullptr ? result<void>()
                            : conflicts.check_decidable(op.path, op.type, *there->writes());
}

result<void> local_changes::take_sums(std::span<const std::string_view> path) {
    if (const flat_map top = history_.objects().flat_map_of(path[0])) {
        const auto cell = top.locate(path.subspan(1), {type_kind::lww_register}, nullptr);
        if (!cell || cell->form != cell_form::sums) return {};
    }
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
                    to_string(by) +
                        " is neither an integer of 64 bits nor a floating-point number");
    const auto* newest = there == nullptr ? nullptr : latest(*there->writes());
    const value zero(0);
    const value& now = newest == nullptr ? zero : newest->payload.content;
    if (!sum_of(now, by)) {
        if (sum_of(now, zero)) return fail(errc::over_limit, "the sum overflows 64 bits");
        return fail(errc::wrong_type,
                    "it holds a value of kind " + std::string(to_string(now.kind())) +
                        ", and only a finite number can be incremented; set it to a number first");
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
    return fail(errc::wrong_type, "it holds concurrent values, and their rule would not count the "
                                  "increment exactly once; set it to one value first");
}

result<void> local_changes::forget(std::span<const std::string_view> path, replica_id whose) {
    if (auto marked = write_start_mark(); !marked) return marked;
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

// Removing a document would also remove edits that this replica has not seen. So its fields are removed, and
// it gets a carried moment that has come: it is hidden, and is removed like every expired object. A
// concurrent edit outlives that moment, and so shows the document again. Members before format level 5 keep
// it, empty.
result<void> local_changes::remove_seen(std::string_view key) {
    const keyspace& state = history_.state();
    if (state.creations_of(key) == nullptr)
        return apply(operation_at({&key, 1}, type_kind::map, action::remove));
    const map_store fields = state.find({&key, 1}, {type_kind::map})->as<map_store>();
    for (const auto& field : fields.children()) {
        const std::array path{key, field.key.name()};
        // Objects that no list shows any more are not live, and would keep the document.
        if (!field.value.live() &&
            (!is_container(field.key.type().kind) || dots_of(field.value).empty()))
            continue;
        operation removal = operation_at(path, field.key.type().kind, action::remove);
        removal.type = field.key.type();
        if (auto done = apply(std::move(removal)); !done) return done;
    }
    return end_emptied(key);
}

result<void> local_changes::end_emptied(std::string_view key) {
    if (auto marked = write_start_mark(); !marked) return marked;
    if (history_.state().types_at({&key, 1}).size() > 1) return {};
    operation ending = operation_at({&key, 1}, type_kind::expiry, action::remove);
    ending.moment = carried(
        std::max(history_.now_ms() - std::int64_t{limits::clock_drift_ms_max}, std::int64_t{1}));
    return history_.apply_own(ending);
}

} // namespace weft
