#include "replica/undo/step_recorder.hpp"

#include "crdt/sequence/sequence_edit.hpp"
#include "replica/core.hpp"
#include "replica/state/operation_checks.hpp"
#include "replica/state/restorable.hpp"
#include "replica/state/withdrawn_maps.hpp"
#include "replica/trees/kept_outline.hpp"
#include "replica/undo/part_reading.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace weft {
namespace {

// Sets a variable while it lives.
template <class T>
class scoped_value {
public:
    scoped_value(T& of, std::type_identity_t<T> meanwhile)
        : of_(of), before_(std::exchange(of, meanwhile)) {}
    scoped_value(const scoped_value&) = delete;
    scoped_value& operator=(const scoped_value&) = delete;
    ~scoped_value() { of_ = before_; }

private:
    T& of_;
    T before_;
};

auto refuse_recording(const operation& op, const std::string& what) {
    return fail(errc::wrong_type,
                shown(op.path) + ": " + what +
                    " cannot be undone. Write it in a transaction that is not made through "
                    "the undo_stack");
}

key_life life_of(const state_view& now, std::string_view key) {
    key_life out;
    if (const creation_store* made = now.objects.creations_of(key))
        out.document = made->all().front().at;
    if (now.objects.expiries().size() > 0) out.moment_ms = now.objects.moment_of(key);
    // The expiry of objects that are gone or hidden means nothing for the next ones.
    if (out.moment_ms != never_ms && !now.objects.shows_expirable(key)) out.moment_ms = never_ms;
    return out;
}

void note_vacancy(const state_view& now, std::span<const std::string_view> path, step_part& of) {
    const std::size_t depth = shown_depth(now, path, of.type);
    if (depth < path.size()) of.left = {depth, shown_types(now, path.first(depth + 1))};
}

void note_replaced_write(const object* there, value_change& change) {
    if (there == nullptr || there->writes() == nullptr || change.before.is_absent()) return;
    const auto* shown = latest(*there->writes()); // also if a rule has merged several values
    for (const auto& one : *there->writes()) {
        if (one.payload.content == change.before) shown = &one;
    }
    if (shown == nullptr) return;
    change.replaced = shown->at;
    change.replaced_at = shown->payload.at;
}

dot newest_increment(const object& number, replica_id self) {
    dot out{self, 0};
    auto take = [&](const auto& rows) {
        for (const auto& row : rows) {
            if (row.replica == self) out.counter = std::max(out.counter, row.last_op);
        }
    };
    number.summed() != nullptr ? take(number.summed()->rows())
                               : take(number.as<counter_store>().rows());
    return out;
}

} // namespace

watched_objects& step_recorder::watched() const {
    return core_->basics.subscribers.following().watched();
}

result<void> step_recorder::write(core& into, operation&& op) {
    if (watched().is_tidying) return into.apply(std::move(op));
    const scoped_value writing(watched().writer, stack_);
    auto done = write_with_moment(into, std::move(op));
    watch_new_parts();
    return done;
}

void step_recorder::watch_new_parts() {
    for (auto part = step_.parts.rbegin(); part != step_.parts.rend() && !part->watched; ++part) {
        part->at = core_->data.history.own().so_far().first;
        part->watched = watched().watch(path_views(part->path), part->type, stack_);
        if (std::holds_alternative<object_creation>(part->what) && part->path.size() == 1 &&
            part->type.kind == type_kind::map)
            watched().watch_children(part->path[0], part->watched);
    }
}

void step_recorder::note_outcome(const step_part& removal, bool stays_removed) {
    watched().set_removed(removal.watched, stays_removed,
                          core_->data.history.own().next_counter() + 1);
}

result<void> step_recorder::tidy_away(store_access& through, path_view path, type_id type) {
    step_part* last = step_.parts.empty() ? nullptr : &step_.parts.back();
    const bool is_emptied_here = last != nullptr && last->type == type &&
                                 std::ranges::equal(last->path, path) &&
                                 (std::holds_alternative<number_change>(last->what) ||
                                  std::holds_alternative<items_change>(last->what));
    finish_format(core_->view());
    const scoped_value tidying(watched().is_tidying, is_emptied_here);
    auto done = through.write({path, type, action::remove, false, {}, 0, nullptr});
    if (done && is_emptied_here) note_vacancy(core_->view(), path, *last);
    return done;
}

result<void> step_recorder::write_with_moment(core& into, operation&& op) {
    if (op.type.kind == type_kind::bounded_counter)
        return refuse_recording(op, "a change of a bounded counter");
    const path_view path = op.path;                          // outlives the operation
    if (is_in_marks(path)) return into.apply(std::move(op)); // they go with the next write there
    const bool is_expiry = op.type.kind == type_kind::expiry;
    if (is_format_open_ && !is_sequence(op.type.kind)) finish_format(into.view());
    const bool gives_moment = is_expiry || op.moment > 0;
    const bool is_inside = !is_expiry && is_inside_creation(op);
    if (is_inside && !gives_moment) return into.apply(std::move(op));

    life_ = life_of(into.view(), path[0]);
    const bool ends_hidden = is_expiry && op.what == action::reset;
    auto done =
        is_expiry || is_inside ? into.apply(std::move(op)) : write_object(into, std::move(op));
    if (!done || !gives_moment || ends_hidden || is_new_key(into.view(), path.first(1)))
        return done;
    if (const std::int64_t after_ms = into.view().objects.moment_of(path[0]);
        after_ms != life_.moment_ms)
        step_.parts.push_back({{std::string(path[0])},
                               {type_kind::expiry},
                               moment_change{life_.moment_ms, after_ms},
                               life_});
    return {};
}

// Then the expiry belongs to the creation, and stays if that stays.
bool step_recorder::is_new_key(const state_view& now, path_view key) const {
    return open_creations_.contains(key) && now.objects.types_at(key).size() == 1;
}

result<void> step_recorder::write_object(core& into, operation&& op) {
    const bool removes = op.what == action::remove || op.what == action::reset;
    if (adds_state(op.what) && begin_record(into.view(), op.path, op.type))
        return into.apply(std::move(op));
    // Also those beside the path: what a removal leaves of the maps above it depends on them.
    if (!adds_state(op.what)) finish_creations(into.view(), op.path.first(1));

    if (op.what == action::create) return into.apply(std::move(op)); // of a document that is there
    if (op.what == action::retract || op.what == action::resolve)
        return refuse_recording(op, std::string(to_string(op.what)));
    if (!removes &&
        (op.type.kind == type_kind::grow_set || op.type.kind == type_kind::grow_counter))
        return refuse_recording(op, "a change of a " + to_string(op.type));
    if (!applies_to(op.what, op.type.kind)) return into.apply(std::move(op)); // which refuses it
    if (auto may = removes || op.what == action::write
                       ? check_restorable(into.view(), op.path, op.type)
                       : result<void>();
        !may)
        return may;
    const bool is_single = is_register(op.type.kind) ||
                           op.type.kind == type_kind::enable_wins_flag ||
                           op.type.kind == type_kind::disable_wins_flag;
    if (removes && !is_single) return write_removal(into, std::move(op));
    if (op.what == action::increment) return write_number(into, std::move(op));
    return is_sequence(op.type.kind) ? write_items(into, std::move(op))
                                     : write_value(into, std::move(op));
}

// ---- creations

// The removal of a created object itself is not inside it.
bool step_recorder::is_inside_creation(const operation& op) const {
    const bool removes = op.what == action::remove || op.what == action::reset;
    for (std::size_t depth = 0;
         !open_creations_.empty() && depth + (removes ? 1 : 0) < op.path.size(); ++depth) {
        type_id type = type_at(op.path, op.type, depth);
        if (type.kind == type_kind::list_objects) type = {type_kind::list};
        for (auto [one, end] = open_creations_.equal_range(op.path.first(depth + 1)); one != end;
             ++one) {
            if (step_.parts[one->second].type == type) return true;
        }
    }
    return false;
}

// Whether a write at `path` makes a record, or an object in a list. Other maps go back field by field.
bool step_recorder::begin_record(const state_view& now, path_view path, type_id type) {
    for (std::size_t depth = 0; depth < path.size(); ++depth) {
        const type_id here = type_at(path, type, depth);
        const bool is_record =
            depth == 0 ? here.kind == type_kind::map : is_object_name(path[depth]);
        if (!is_record || here.kind == type_kind::list_objects ||
            find_shown(now, path.first(depth + 1), here) != nullptr)
            continue;
        begin_creation(now, path.first(depth + 1), here);
        return true;
    }
    return false;
}

void step_recorder::note_creation(const state_view& now, path_view path, type_id type) {
    life_ = life_of(now, path[0]);
    operation first = operation_at(path, type.kind, action::write);
    first.type = type;
    if (!is_inside_creation(first) && !begin_record(now, path, type))
        begin_creation(now, path, type);
    watch_new_parts();
}

void step_recorder::begin_creation(const state_view& now, path_view path, type_id type) {
    finish_format(now);
    finish_creations(now, path); // what they had made is gone again
    open_creations_.emplace(owned_path(path), step_.parts.size());
    step_.parts.push_back(
        {owned_path(path), type,
         object_creation{.children = children_of(path, type).value_or(std::vector<std::string>())},
         life_});
}

result<std::vector<std::string>> step_recorder::children_of(path_view path, type_id type) const {
    if (path.size() > 1 || type.kind != type_kind::map) return {};
    return known_children(*core_, path[0]);
}

void step_recorder::finish_creations(const state_view& now, path_view below) {
    auto is_below = [&](const std::vector<std::string>& path) {
        return path.size() >= below.size() && std::equal(below.begin(), below.end(), path.begin());
    };
    for (auto one = open_creations_.lower_bound(below);
         one != open_creations_.end() && is_below(one->first); one = open_creations_.erase(one)) {
        step_part& part = step_.parts[one->second];
        const std::vector<std::string_view> path = path_views(part.path);
        const object* there = find_shown(now, path, part.type);
        if (there == nullptr) {
            note_vacancy(now, path, part);
            continue;
        }
        const object_summary content = summary_of(now, path, part.type, *there);
        auto& made = std::get<object_creation>(part.what);
        made.content_hash = content.content_hash;
        made.moment_ms = path.size() == 1 ? now.objects.moment_of(path[0]) : never_ms;
        made.parent = content.parent;
        step_.cost.undo.operations += content.remove_operations;
        step_.cost.redo.operations +=
            content.remove_operations; // a text that returns takes one more
    }
}

// ---- other parts

result<void> step_recorder::write_value(core& into, operation&& op) {
    const path_view path = op.path;
    value_change change;
    if (is_set(op.type.kind)) change.element = value(op.argument);
    change.before = shown_value(into.view(), path, op.type, change.element);
    note_replaced_write(into.view().objects.find_record(path, op.type), change);
    change.after = op.what == action::write ? value(op.argument)
                   : !adds_state(op.what)   ? value::absent()
                                            : value(op.what != action::disable);
    const type_id type = op.type;
    auto done = into.apply(std::move(op));
    if (!done || change.before == change.after) return done;
    const bool is_gone = change.after.is_absent();
    step_part& part =
        step_.parts.emplace_back(step_part{owned_path(path), type, std::move(change), life_});
    if (is_gone) note_vacancy(into.view(), path, part);
    return {};
}

result<void> step_recorder::write_number(core& into, operation&& op) {
    const path_view path = op.path;
    const type_id type = op.type;
    const value by = op.argument.kind() == value_kind::null ? value(op.amount) : value(op.argument);
    if (by.as_int() == INT64_MIN)
        return fail(errc::over_limit, shown(path) + ": an increment by -2^63 cannot be undone");
    number_change change{shown_value(into.view(), path, type),
                         {},
                         by.as_int() ? value(-*by.as_int()) : value(-by.as_double().value_or(0)),
                         {}};
    if (auto done = into.apply(std::move(op)); !done) return done;
    const state_view now = into.view();
    change.after = shown_value(now, path, type);
    const object* number = now.objects.find(path, type);
    if (number == nullptr || change.before == change.after) return {};
    change.at = newest_increment(*number, now.self);
    step_.parts.push_back({owned_path(path), type, std::move(change), life_});
    return {};
}

result<void> step_recorder::write_items(core& into, operation&& op) {
    const path_view path = op.path;
    const type_id type = op.type;
    const state_view now = into.view();
    const object* there = now.objects.find_record(path, type);
    const sequence& items = sequence_items_in(there);
    byte_reader in(op.argument.as_binary().value_or(byte_view()));
    const author_id self = author_of(now.self);
    items_change change{{}, op.what == action::insert && (there == nullptr || !there->live())};
    if (op.what == action::insert) {
        change.edit = recorded_edit::of_insertion(items, self, decode_insertion(in, self).run);
    } else {
        change.edit =
            recorded_edit::of_erasure(items, decode_ranges(in, self), [&](std::string_view name) {
                return type.kind != type_kind::list ||
                       shown_object_in(now.objects.find_record(path, {type_kind::list_objects}),
                                       path, name, &now.conflicts) != nullptr;
            });
    }
    const auto open = [&]() -> recorded_edit& {
        return std::get<items_change>(step_.parts.back().what).edit;
    };
    const bool joins = is_format_open_ && std::ranges::equal(step_.parts.back().path, path) &&
                       step_.parts.back().type == type && open().continues_with(change.edit);
    if (!joins) finish_format(now);
    if (auto done = into.apply(std::move(op)); !done) return done;
    if (joins) {
        open().join(std::move(change.edit));
    } else if (!change.edit.inserted.empty() || !change.edit.erased.empty()) {
        is_format_open_ = change.edit.format.has_value();
        step_.parts.push_back({owned_path(path), type, std::move(change), life_});
    }
    return {};
}

void step_recorder::finish_format(const state_view& now) {
    if (!std::exchange(is_format_open_, false)) return;
    step_part& last = step_.parts.back();
    std::get<items_change>(last.what).edit.finish(
        sequence_items_in(now.objects.find_record(path_views(last.path), last.type)));
}

result<void> step_recorder::write_removal(core& into, operation&& op) {
    const path_view path = op.path;
    const type_id type = op.type;
    const state_view now = into.view();
    finish_format(now);
    if (find_shown(now, path, type) == nullptr) return into.apply(std::move(op));
    object_removal removal;
    auto keep = [&](type_id one) {
        if (const object* there = now.objects.find_record(path, one)) {
            const child_ref name{path.back(), one};
            removal.around.settle(name, removal.around.append(name, object(*there)), false);
        }
    };
    keep(type);
    if (type.kind == type_kind::list) keep({type_kind::list_objects});
    auto removed = watched().watch(path, type, stack_);
    if (auto done = into.apply(std::move(op)); !done) return done;

    // An element is erased before its object is removed. An undo has to put it back into its list first, too.
    auto place = step_.parts.end();
    if (is_object_name(path.back()) && !step_.parts.empty() &&
        std::holds_alternative<items_change>(step_.parts.back().what) &&
        std::ranges::equal(step_.parts.back().path, path.first(path.size() - 1)))
        --place;
    place = step_.parts.insert(place, {owned_path(path),
                                       type,
                                       std::move(removal),
                                       life_,
                                       {},
                                       into.data.history.own().so_far().first,
                                       std::move(removed)});
    note_vacancy(into.view(), path, *place);
    return {};
}

void step_recorder::on_move(core& in, std::string_view key, node_move&& move) {
    const path_view path(&key, 1);
    const type_id type{type_kind::map};
    const state_view now = in.view();
    finish_format(now);
    finish_creations(now, path); // their undo comes after that of the move
    const object* node = find_shown(now, path, type);
    if (move.what == node_move::kind::inserted)
        move.children = children_of(path, type).value_or(move.children);
    if (node != nullptr && move.what != node_move::kind::moved &&
        move.what != node_move::kind::renumbered)
        move.content_hash = summary_of(now, path, type, *node).content_hash;
    step_.parts.push_back({owned_path(path), type, std::move(move), life_of(now, key)});
    watch_new_parts();
}

// The earlier writes of a key live as long as the transaction has said last.
void step_recorder::note_last_moments() {
    std::map<std::string_view, std::int64_t> moments;
    for (auto part = step_.parts.rbegin(); part != step_.parts.rend(); ++part) {
        if (const auto* changed = std::get_if<moment_change>(&part->what))
            moments.try_emplace(part->path[0], changed->after_ms);
        if (part->ends_key()) moments.erase(part->path[0]);
        if (const auto last = moments.find(part->path[0]); last != moments.end())
            part->life.moment_ms = last->second;
    }
}

const recorded_step& step_recorder::finish(core& of) {
    // A read applies the pending writes, which most transactions leave for later.
    if (is_format_open_) finish_format(of.view());
    if (!open_creations_.empty()) finish_creations(of.view(), {});
    for (const step_part& part : step_.parts) step_.cost.add(cost_of(part));
    note_last_moments();
    // A redo writes about what this transaction has written.
    const open_change& made = of.data.history.own();
    step_.cost.redo.add({made.run().change_operations(), made.run().change_bytes()});
    return step_;
}

} // namespace weft
