#include "recovery/archive/rival_undos.hpp"

#include "crdt/sequence/sequence_edit.hpp"
#include "recovery/archive/revert_history.hpp"
#include "replica/state/object_path.hpp"
#include "replica/types/subscription.hpp"

#include <algorithm>

namespace weft {
namespace {

double amount_of(const back_step& increment) {
    return static_cast<double>(increment.amount) + increment.argument.as_double().value_or(0);
}

back_step step_of(const operation& op) {
    const value argument = op.what == action::increment ? describe(op).argument : op.argument;
    return {owned_path(op.path), op.type, op.what, argument, op.amount};
}

// Whether `made` inserts what `planned` would, or a part of it behind the same deleted items.
bool inserts_same(const back_step& planned, const back_step& made, author_id by) {
    byte_reader planned_in(planned.argument.as_binary().value_or(byte_view()));
    byte_reader made_in(made.argument.as_binary().value_or(byte_view()));
    const insertion whole = decode_insertion(planned_in, by);
    const insertion part = decode_insertion(made_in, by);
    if (part.run.text.empty() && part.values.empty()) return false;
    if (whole.run.text == part.run.text && whole.values == part.values) return true;
    const item_range& gone = planned.restores;
    const item_id after = part.run.after;
    return after.author == gone.author && gone.first <= after.clock && after.clock < gone.end &&
           whole.run.text.contains(part.run.text) &&
           (part.values.empty() || std::ranges::count(whole.values, part.values.front()) > 0);
}

} // namespace

void rival_undos::note(replica_id origin, const change_view& change) {
    const dot first{origin, change.first};
    if (noted_.covers(first) || is_change_of_revert(change)) return;
    noted_.advance(origin, change.end - 1);
    const bool is_in_window = begun_at_.covers(first);
    for (const operation& op : change.operations) {
        if (!wanted_(op.path.front())) continue;
        const std::string key(op.path.front());
        written_.emplace(origin, key);
        if (only_deleted_ && is_in_window && deletes_object(op)) {
            deletions_.emplace(origin, key);
            suspects_.erase(key);
        } else if (only_deleted_ || !is_in_window) {
            note_staying(first, op);
        } else if (op.what == action::increment) {
            increments_.emplace(origin, owned_path(op.path), amount_of(step_of(op)));
        } else if (op.what == action::erase || op.what == action::reset) {
            deletions_.emplace(origin, key);
        }
    }
}

void rival_undos::note_staying(dot change, const operation& op) {
    if (op.what != action::increment && op.what != action::insert) return;
    suspect one{change, step_of(op)};
    one.is_opposite = op.what == action::increment &&
                      increments_.contains({change.replica, one.what.path, -amount_of(one.what)});
    if (one.is_opposite || deletions_.contains({change.replica, one.what.path.front()}))
        suspects_[one.what.path.front()].push_back(std::move(one));
}

std::set<replica_id> rival_undos::writers_of(const key_set& keys) const {
    std::set<replica_id> out;
    for (const auto& [writer, key] : written_) {
        if (keys.contains(key)) out.insert(writer);
    }
    return out;
}

result<void>
rival_undos::check(const key_set& keys,
                   const std::function<void(const std::string& key, undo_plan&)>& plan) const {
    for (const auto& [key, all] : suspects_) {
        if (!keys.contains(key)) continue;
        undo_plan way;
        plan(key, way);
        for (const suspect& one : all) {
            auto is_made = [&](const back_step& step) {
                if (step.what != one.what.what || step.type != one.what.type ||
                    step.path != one.what.path)
                    return false;
                return step.what == action::insert
                           ? inserts_same(step, one.what, author_of(one.change.replica))
                           : amount_of(step) == amount_of(one.what);
            };
            if (!one.is_opposite && std::ranges::none_of(way.steps, is_made)) continue;
            return fail(
                errc::outdated,
                "nothing was written: the writer seems to have taken that back already at " +
                    shown(path_views(one.what.path)) + ", by the change " + to_string(one.change) +
                    ", so it would count twice. If that change is no undo, give --force");
        }
    }
    return {};
}

} // namespace weft
