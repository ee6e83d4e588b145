#include "replica/history/arbiter.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "base/reused.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace weft {
namespace {

constexpr std::size_t value_shown_bytes_max = 100;

// The value that a resolution gave. The content of a register's write has moved into the state by now.
std::optional<value> value_chosen_by(const keyspace& state, const operation& op, dot at) {
    auto present = [](const value& v) { return is_present(v) ? std::optional(v) : std::nullopt; };
    if (!is_register(op.type.kind)) return present(op.argument);
    const object* there = state.find_record(op.path, op.type);
    if (there == nullptr) return std::nullopt;
    for (const auto& e : there->as<register_store<value>>()) {
        if (e.at == at) return present(e.payload.content);
    }
    return std::nullopt;
}

} // namespace

arbiter::arbiter(const engine_options& options, step_context& step, read_gate& readers,
                 const clocks& clocks, subscribers& subscribers, const own_ids& ids)
    : options_(options), step_(step), readers_(readers), clocks_(clocks), subscribers_(subscribers),
      ids_(ids), conflicts_(options_.conflict_rules) {
    follow_rules();
}

void arbiter::follow_rules() {
    // A rule may call a function of the application, which may call the replica again: that needs the lock.
    if (!conflicts_.rules().empty()) readers_.shut();
    subscribers_.set_rules_version(conflicts_.rules().version());
    unmatched_.follow(conflicts_.rules());
    follow_copies();
}

// ---- the start

void arbiter::had_rules_since(std::optional<log_index> at) {
    rules_since_ = at;
    decided_.records = at == log_index{};
}

void arbiter::load(const keyspace& state, log_index at, hlc newest) {
    decided_.records = rules_since_ && *rules_since_ <= at;
    conflicts_.load(state, newest.ms());
    follow_copies();
}

void arbiter::replay_reaches(log_index run) {
    if (!decided_.records && rules_since_ && run >= *rules_since_)
        decide_anew(run, clocks_.last().ms());
}

void arbiter::start(log_index run) {
    replay_reaches(run); // the audit trail skips decisions that it has already
    decides_anew_ = !std::exchange(decided_.records, true);
}

// Today's rules apply from here on: they decide all conflicts that are open.
void arbiter::decide_anew(log_index run, std::uint64_t at_ms) {
    std::size_t before = begin_decisions();
    for (audit_entry& entry : conflicts_.decisions()) decided_.entries.push_back(std::move(entry));
    end_decisions(before, run, hlc::at_ms(at_ms));
    decided_.records = true;
}

void arbiter::adopt(const keyspace& state, log_index run, std::uint64_t at_ms) {
    WEFT_CHECK(touched_.empty() && decided_.records);
    const read_gate::change meanwhile(readers_);
    const bool are_new = options_.conflict_rules.version() != conflicts_.rules().version();
    if (are_new) {
        adopted_at_ = run;
        step_.store_identity_before_runs(); // a replay must know which rules decided them
    }
    const std::size_t before = begin_decisions();
    std::vector<std::string> keys =
        conflicts_.adopt(state, options_.conflict_rules, at_ms, decided_);
    follow_rules();
    if (are_new) unmatched_.sample(state);
    end_decisions(before, run, hlc::at_ms(at_ms));
    if (const std::size_t count = std::exchange(decided_.entries_left_out, 0); count > 0) {
        step_.report(severity::warning, "audit.left_out",
                     fmt::format("the new rules have changed {} more decisions than the audit "
                                 "trail records at once. "
                                 "'weft conflicts list --all' shows all that are open",
                                 count));
    }
    if (const std::size_t count = std::exchange(decided_.events_left_out, 0); count > 0) {
        step_.report(severity::warning, "callbacks.lost",
                     fmt::format("the rules have changed, and {} conflicts are too many to be "
                                 "reported: list them anew",
                                 count));
    }
    if (keys.empty()) return;
    subscribers_.following().note_all();
    subscribers_.add_state({}, std::move(keys));
}

// ---- changes

void arbiter::examine(const keyspace& state, const operation& op, dot at, hlc stamp,
                      contested where) {
    const bool removes = op.what == action::remove;
    if (!removes && !conflicts_.rules().empty()) unmatched_.note(op.path, op.type);
    if (where || conflicts_.rules().may_bound(op.path, op.type) ||
        (removes && (op.path.size() > 1 || !conflicts_.in_memory().empty())))
        touch(state, op, at, stamp, where);
    if (!conflicts_.has_rival_copies() || !conflicts_.copies()->has_rivals_in(op.path[0])) return;
    for (std::size_t depth = 1; depth <= op.path.size(); ++depth) {
        conflict_index::place above{owned_path(op.path.first(depth)),
                                    depth == op.path.size() ? op.type : type_id{type_kind::list}};
        if (conflicts_.copies()->rivals().contains(above)) touched_.push_back({std::move(above)});
    }
}

void arbiter::note_copies(const operation& op) {
    touched_.push_back({{owned_path(op.path), op.type}});
    if (op.what != action::resolve) return;
    touched_.back().who = op.extra->who;
    touched_.back().settles = op.extra->settles;
}

// The touched fields of `copies_key` give way to the places that they are about.
void arbiter::read_copy_notes(const keyspace& state) {
    std::vector<std::string> fields;
    bool is_whole = false;
    for (conflict_index::touched& one : touched_) {
        if (one.where.path.front() != copies_key) continue;
        is_whole = is_whole || one.where.path.size() == 1;
        fields.push_back(one.where.path.back());
        if (one.who.empty() || conflicts_.copies() == nullptr) continue;
        one.where = conflicts_.copies()->place_of(fields.back()).value_or(one.where);
    }
    if (fields.empty()) return;
    std::erase_if(touched_, [](const auto& one) { return one.where.path.front() == copies_key; });
    for (const conflict_index::place& where : conflicts_.read_copy_notes(state, fields, is_whole))
        touched_.push_back({where});
    follow_copies();
}

void arbiter::touch(const keyspace& state, const operation& op, dot at, hlc stamp,
                    contested where) {
    if (op.path.front() == copies_key) return; // see note_copies
    if (op.path.front() == settled_counters_key) {
        touched_.push_back({{owned_path(op.path.last(1)), {type_kind::bounded_counter}}});
        if (op.what != action::resolve) return; // a reset has written it again
        touched_.back().who = op.extra->who;
        touched_.back().settles = op.extra->settles;
        touched_.back().given.at = at;
    } else if (op.what == action::resolve) {
        // A resolution on a map settles a clash of types under the map's name, and nothing inside the map.
        bool clash = op.type.kind == type_kind::map;
        touched_.push_back({{owned_path(op.path), clash ? conflict_index::whole_name : op.type},
                            op.extra->who,
                            op.extra->settles,
                            {at, stamp, std::nullopt}});
        touched_.back().given.content = value_chosen_by(state, op, at);
    } else if (where.object || conflicts_.rules().may_bound(op.path, op.type)) {
        touched_.push_back({{owned_path(op.path), op.type}});
    }
    for (std::size_t depth = 0; depth < op.path.size() && where.names >> depth != 0; ++depth) {
        if ((where.names >> depth & 1U) != 0)
            touched_.push_back(
                {{owned_path(op.path.first(depth + 1)), conflict_index::whole_name}});
    }
    if (where.flipped) touch_key(state, op.path[0], false);
    if (op.what != action::remove) return;
    if (op.path.size() > 1 && op.type.kind == type_kind::map) losses_.note_removal(op.path, at);
    if (conflicts_.in_memory().empty()) return;
    for (conflict_index::place& gone : conflicts_.at_and_below(op.path))
        touched_.push_back({std::move(gone)});
}

void arbiter::touch_key(const keyspace& state, std::string_view key, bool hidden) {
    if (!conflicts_.in_memory().empty()) {
        for (conflict_index::place& open : conflicts_.at_and_below({&key, 1}))
            touched_.push_back({std::move(open)});
    }
    if (hidden) return;
    for (conflict_index::place& found : conflicts_.contested_in(state, key))
        touched_.push_back({std::move(found)});
}

void arbiter::settle_unrecorded(const keyspace& state, std::uint64_t at_ms) {
    bool records = std::exchange(decided_.records, false);
    settle(state, {}, at_ms);
    decided_.records = records;
}

void arbiter::settle(const keyspace& state, log_index run, std::uint64_t at_ms) {
    read_copy_notes(state);
    // A place may have been touched several times. The entry of a resolution is kept.
    std::sort(touched_.begin(), touched_.end(), [](const auto& a, const auto& b) {
        return std::tie(a.where, b.who) < std::tie(b.where, a.who);
    });
    touched_.erase(std::unique(touched_.begin(), touched_.end(),
                               [](const auto& a, const auto& b) { return a.where == b.where; }),
                   touched_.end());
    std::size_t before = begin_decisions();
    for (const conflict_index::touched& one : touched_) {
        if (!is_register(one.where.type.kind) || !has_fork_notes(state)) continue;
        std::vector<std::string_view> path = path_views(one.where.path);
        if (const object* there = state.find(path, one.where.type))
            report_overtaken(state, *there, path);
    }
    conflicts_.update(state, touched_, at_ms, decided_);
    empty_for_reuse(touched_);
    end_decisions(before, run, hlc::at_ms(at_ms));
}

void arbiter::rebuild(const keyspace& state, log_index run, std::uint64_t at_ms,
                      const std::optional<std::vector<std::string>>& keys) {
    std::size_t before = begin_decisions();
    conflicts_.rebuild(state, at_ms, decided_, keys);
    follow_copies();
    end_decisions(before, run, hlc::at_ms(at_ms));
    unmatched_.sample(state);
    if (!has_fork_notes(state)) return;
    for_each_key_with_siblings(
        state, mark_siblings, [&](const map_store& root, std::string_view key) {
            std::vector<std::string_view> path{key};
            for (auto at = root.children().lower_bound(child_ref{key, before_all_types});
                 at != root.children().end() && at->key.name() == key; ++at)
                report_overtaken(state, at->value, path);
        });
}

void arbiter::note_dropped(std::span<const dropped_write> all, const std::optional<sibling>& remove,
                           const version_vector& moment, log_index run) {
    for (const dropped_write& one : all) {
        const std::string writer = conflicts_.written_by(one.at).member;
        documents_.note_write(one.path.front(), writer.empty() ? to_string(one.at.replica) : writer,
                              moment);
    }
    audit_dropped(all, remove, run);
}

void arbiter::audit_dropped(std::span<const dropped_write> all,
                            const std::optional<sibling>& remove, log_index run) {
    const std::size_t before = begin_decisions();
    for (const dropped_write& one : all) {
        conflict what{
            conflict_kind::delete_write, one.path, one.type, {conflicts_.written_by(one.at)}};
        what.siblings.front().stamp = one.stamp;
        what.siblings.front().content = one.content;
        if (remove) {
            what.siblings.push_back(conflicts_.written_by(remove->at));
            what.siblings.back().stamp = remove->stamp;
            arrange(what.siblings);
        }
        decided_.entries.push_back(
            audit_of(what, {reading{}, std::string(dropped_by_remove), {}}, 0));
    }
    end_decisions(before, run, hlc::at_ms(step_.wall_ms));
}

// ---- decisions

// Gives the number of entries that were there before.
std::size_t arbiter::begin_decisions() {
    decided_.tells = subscribers_.of_conflicts();
    return decided_.entries.size();
}

// A void change that was written again with a new stamp wins over writes that were later than the void one.
void arbiter::report_overtaken(const keyspace& state, const object& there,
                               std::vector<std::string_view>& path) {
    if (const auto* map = std::get_if<map_store>(&there.data())) {
        for (const auto& child : map->children()) {
            path.push_back(child.key.name());
            report_overtaken(state, child.value, path);
            path.pop_back();
        }
    }
    const auto* writes = there.writes();
    if (writes == nullptr || writes->size() < 2 || is_reserved(path.front())) return;
    const auto* newest = latest(*writes);
    auto earliest = earliest_former_stamp(state, newest->at, newest->payload.at);
    for (const auto& other : *writes) {
        if (!earliest || other.at == newest->at || other.payload.at < *earliest) continue;
        const value& lost = other.payload.content;
        step_.report_rate_limited(
            severity::warning, "reset.overtook", "a forked write has a new timestamp",
            fmt::format("at {} it counts as later than the write {} of {}, which may be the newer "
                        "one{}. Check the value, and write the right one",
                        shown(path), to_string(other.at), to_string(other.payload.at),
                        lost.content_bytes() <= value_shown_bytes_max ? ": " + to_string(lost)
                                                                      : ""));
    }
}

void arbiter::end_decisions(std::size_t before, log_index run, hlc stamp) {
    for (audit_entry& entry : std::span(decided_.entries).subspan(before)) {
        entry.at = std::max(clocks_.last(), stamp);
        entry.run = run;
    }
    for (conflict_event& event : decided_.events) {
        event.rules_version = conflicts_.rules().version();
        subscribers_.notify(step_, event);
    }
    empty_for_reuse(decided_.events);
}

void arbiter::hand_out_audits() {
    documents_.report(step_, options_.area);
    losses_.report(options_.area);
    unmatched_.report(step_);
    if (decided_.entries.empty()) return;
    for (audit_entry& entry : decided_.entries) {
        entry.replica = ids_.id();
        entry.member = options_.name;
        if (entry.failed.empty()) continue;
        std::string where;
        for (const std::string& part : entry.path) where += (where.empty() ? "" : "/") + part;
        std::string what = to_string(entry.type) + " '" + where + "'";
        // Of a crossed bound, the last reason is the bound itself.
        bool bound = entry.kind == conflict_kind::bound;
        if (bound)
            step_.report_rate_limited(severity::warning, "conflict.bound_crossed", what,
                                      entry.failed.back());
        if (!bound || entry.failed.size() > 1) {
            step_.report_rate_limited(severity::warning, "conflict.strategy_failed", what,
                                      entry.failed.front());
        }
    }
    step_.ask(record_audit{std::exchange(decided_.entries, {})});
}

result<subscription_id> arbiter::subscribe(const keyspace& state, conflict_callback callback) {
    bool first = !subscribers_.of_conflicts();
    auto added = subscribers_.add(std::move(callback));
    if (added && first) conflicts_.show(state);
    return added;
}

} // namespace weft
