#include "replica/state/conflicts.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/hidden_counters.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/rival_copies.hpp"
#include "replica/types/devices.hpp"
#include "resolve/decision_pass.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// Whether another replica has written beside the writes that crossed a bound.
bool is_joined(const conflict& was, const conflict& now) {
    auto wrote = [&](replica_id who) {
        return std::any_of(was.siblings.begin(), was.siblings.end(),
                           [&](const sibling& s) { return s.at.replica == who; });
    };
    return now.siblings.size() > 1 &&
           !std::all_of(now.siblings.begin(), now.siblings.end(),
                        [&](const sibling& s) { return wrote(s.at.replica); });
}

// Whether an array that has lost against the last write names a file that this one lacks.
bool loses_attachment(const register_store<value>& writes) {
    const value& shown = latest(writes)->payload.content;
    return std::ranges::any_of(writes, [&](const auto& one) {
        return &one.payload.content != &shown && lost_reference(one.payload.content, {&shown, 1});
    });
}

// The dots of what was written to a register, or to each replica's part of a counter.
std::vector<dot> writes_at(const keyspace& state, const conflict_index::place& where) {
    std::vector<dot> out;
    const object* there = state.find_record(path_views(where.path), where.type);
    if (there == nullptr) return out;
    if (const auto* writes = there->writes()) {
        for (const auto& e : *writes) out.push_back(e.at);
    } else if (const auto* rows = std::get_if<counter_store>(&there->data())) {
        for (const auto& row : rows->rows()) {
            if (row.live()) out.push_back({row.replica, row.last_op});
        }
    }
    return out;
}

std::uint64_t heap_bytes_of(const std::string& text) {
    constexpr std::size_t inside_max = 15;
    return text.size() > inside_max ? text.size() + 8 : 0;
}

// The memory of an open conflict and of its place, which repeats the path. Values are shared with the state.
std::uint64_t bytes_of(const open_conflict& one) {
    constexpr std::uint64_t tree_node = 32;
    std::uint64_t path = 0;
    for (const std::string& part : one.what.path) path += sizeof(std::string) + heap_bytes_of(part);
    std::uint64_t out = tree_node + sizeof(conflict_index::place) + sizeof one + 2 * path +
                        heap_bytes_of(one.made.strategy);
    for (const sibling& s : one.what.siblings)
        out += sizeof s + heap_bytes_of(s.member) + heap_bytes_of(s.region);
    if (one.made.read) out += one.made.read->values.size() * sizeof(value);
    for (const error& why : one.made.failed) out += sizeof why + heap_bytes_of(why.detail);
    return out;
}

std::uint64_t bytes_with_values(const open_conflict& one) {
    std::uint64_t out = bytes_of(one);
    for (const sibling& s : one.what.siblings) out += s.content ? s.content->content_bytes() : 0;
    return out;
}

} // namespace

std::vector<std::string> owned_path(std::span<const std::string_view> path) {
    return {path.begin(), path.end()};
}

std::vector<std::string_view> path_views(const std::vector<std::string>& path) {
    return {path.begin(), path.end()};
}

std::string_view to_string(conflict_event::kind what) {
    switch (what) {
        case conflict_event::kind::opened: return "opened";
        case conflict_event::kind::changed: return "changed";
        case conflict_event::kind::closed: return "closed";
    }
    return "unknown";
}

std::vector<sibling> conflict_index::siblings(const register_store<value>& writes) const {
    std::vector<sibling> out;
    out.reserve(writes.size());
    for (const auto& e : writes) {
        out.push_back(written_by(e.at));
        out.back().stamp = e.payload.at;
        if (is_present(e.payload.content)) out.back().content = e.payload.content;
    }
    return out; // a store is in that order
}

std::vector<sibling> conflict_index::siblings(const counter_store& rows) const {
    std::vector<sibling> out;
    for (const auto& row : rows.rows()) {
        if (!row.live()) continue;
        out.push_back(written_by({row.replica, row.last_op}));
        out.back().content = value(row.sum - row.reset_sum);
    }
    arrange(out);
    return out;
}

sibling conflict_index::written_by(dot at) const {
    sibling out{at, {}, std::nullopt};
    if (const member_name* who = known_.find(at.replica)) {
        out.member = who->member;
        // A device states its region itself. Without a revision it counts, as at members of 0.6.0.
        if (rules_.revision() == 0 || !is_device_name(out.member)) out.region = who->region;
    }
    return out;
}

std::optional<open_conflict>
conflict_index::conflict_at(path_view path, type_id type,
                            const register_store<value>& writes) const {
    if (!any_present(writes)) return std::nullopt;
    const rule* by = rules_.find(path, type);
    const rule* how = by != nullptr && !by->how ? rules_.find_how(path, type) : by;
    bool several = writes.size() > 1;
    bool settles_itself =
        how == nullptr &&
        (!several || (type.kind == type_kind::lww_register && !loses_attachment(writes)));
    std::string refused; // why the value that everybody reads is out of bounds
    if (settles_itself || !several) {
        const value& newest = latest<value>(writes)->payload.content;
        if (by != nullptr && is_present(newest)) refused = by->outside(newest);
        if (refused.empty()) return std::nullopt;
    }

    open_conflict out;
    out.what = {conflict_kind::write_write, owned_path(path), type, siblings(writes)};
    bool removed = std::any_of(out.what.siblings.begin(), out.what.siblings.end(),
                               [](const sibling& s) { return !s.content; });
    if (removed) out.what.kind = conflict_kind::delete_write;
    if (!refused.empty()) out.what.kind = conflict_kind::bound;
    out.made.strategy = "manual";
    if (how != nullptr) out.made = how->how->resolve(out.what);
    if (!out.made.read && !refused.empty())
        out.made.failed.push_back({errc::bound_exceeded, refused});
    if (!out.made.read) return out;
    for (const value& v : out.made.read->values) {
        std::string why = by->outside(v);
        if (why.empty()) continue;
        out.what.kind = conflict_kind::bound;
        out.made.failed.push_back({errc::bound_exceeded, out.made.strategy + ": " + why});
        out.made.read.reset();
        out.made.strategy = "manual";
        break;
    }
    return out;
}

std::optional<open_conflict> conflict_index::conflict_at(path_view path, type_id type,
                                                         const counter_store& rows) const {
    const rule* by = rules_.find(path, type);
    if (by == nullptr || !rows.live() || by->outside(rows.read()).empty()) return std::nullopt;
    open_conflict out;
    out.what = {conflict_kind::bound, owned_path(path), type, siblings(rows)};
    out.made.strategy = "manual";
    out.made.failed.push_back({errc::bound_exceeded, by->outside(rows.read())});
    return out;
}

std::optional<open_conflict> conflict_index::conflict_at(const keyspace& state, path_view path,
                                                         type_id type) const {
    if (type == conflict_index::whole_name) {
        std::vector<type_id> types = state.types_at(path);
        if (types.size() < 2) return std::nullopt;
        open_conflict out;
        out.what = {conflict_kind::type_clash, owned_path(path), types.front(), {}};
        std::uint64_t number = 0;
        for (type_id each : types)
            out.what.siblings.push_back({{replica_id{}, ++number}, {}, value(to_string(each))});
        out.made.strategy = "manual";
        return out;
    }
    const object* there = state.find(path, type);
    if (there == nullptr) return std::nullopt;
    if (const auto* writes = there->writes()) return conflict_at(path, type, *writes);
    if (has_rival_copies()) {
        if (auto copied = conflict_of_copies(state, {owned_path(path), type})) return copied;
    }
    if (const auto* rows = std::get_if<counter_store>(&there->data()))
        return conflict_at(path, type, *rows);
    const auto* created = std::get_if<bounded_store>(&there->data());
    if (created == nullptr || !hides_unsettled(state, path.front(), *created)) return std::nullopt;
    open_conflict out;
    out.what = {conflict_kind::write_write, owned_path(path), type, {}};
    for (const bounded_store::instance& one : created->instances()) {
        const auto own =
            std::ranges::find(one.rows, one.spec.creator, &bounded_store::row::replica);
        out.what.siblings.push_back(
            written_by({one.spec.creator, own == one.rows.end() ? 0 : own->last_op}));
        out.what.siblings.back().content = value(one.read());
    }
    out.made.strategy = "manual";
    return out;
}

open_conflict conflict_index::shown(const keyspace& state, open_conflict one) {
    if (one.what.kind != conflict_kind::type_clash) return one;
    for (sibling& s : one.what.siblings) {
        auto type = parse_type(s.content->as_text().value_or(std::string_view()));
        const object* there = type ? state.find(path_views(one.what.path), *type) : nullptr;
        if (there != nullptr) s.holds = weigh(path_hash(), *there).digest.words[0];
    }
    return one;
}

conflict_index::conflict_index(weft::rules all) : rules_(std::move(all)) {}

void conflict_index::know(replica_id id, const incarnation& who) {
    known_.find_or_insert(id, [] { return member_name(); }) = {who.member, who.region};
}

conflict_index conflict_index::of_same_rules() const {
    conflict_index out(rules_);
    out.known_ = known_;
    out.hiding_ = hiding_;
    out.hiding_values_ = hiding_values_;
    return out;
}

conflict_index conflict_index::of_other_rules(weft::rules all) const {
    conflict_index out(std::move(all));
    out.known_ = known_;
    return out;
}

std::optional<reading> conflict_index::read(path_view path, type_id type,
                                            const register_store<value>& writes) const {
    if (!rules_.may_decide(path, type, writes.size())) return std::nullopt;
    auto found = conflict_at(path, type, writes);
    return found ? std::move(found->made.read) : std::nullopt;
}

conflict_index::counts conflict_index::counts::of(const open_conflict& one) {
    const std::uint32_t bounds =
        one.what.kind == conflict_kind::bound ? 1 : 0; // that is the last reason
    return {one.waits() ? 1U : 0U, one.made.failed.size() > bounds ? 1U : 0U, bounds};
}

void conflict_index::counts::add(const counts& other, bool comes) {
    const std::uint32_t step = comes ? 1 : UINT32_MAX; // the sums wrap around
    waiting += step * other.waiting;
    failing += step * other.failing;
    out_of_bounds += step * other.out_of_bounds;
}

void conflict_index::count(const open_conflict& one, bool comes) {
    std::size_t step = comes ? 1 : std::size_t{0} - 1;
    bytes_ += step * bytes_of(one); // wraps around
    parked_.whole.reset();
    counts_.add(counts::of(one), comes);
    if (one.made.read && one.made.read->values.empty()) {
        hiding_ += step;
        if (one.what.kind == conflict_kind::write_write) hiding_values_ += step;
    }
}

// The conflict that a resolution settled. If the resolution removed all siblings of the conflict that was
// here, it is that one. Otherwise the person saw another conflict: of that we only know the siblings that
// went here, and what the person gave.
conflict conflict_index::settled(const touched& at, const conflict* was,
                                 const keyspace& state) const {
    conflict out{at.settles, at.where.path, at.where.type, {}};
    bool clash = at.where.type == whole_name;
    if (clash) out.type = {type_kind::map};
    bool saw_all = was != nullptr;
    if (was != nullptr) {
        std::vector<dot> left = writes_at(state, at.where);
        std::vector<type_id> types;
        if (clash) types = state.types_at(path_views(at.where.path));
        if (types.size() == 1) types.clear(); // what was taken, and nothing beside it
        for (const sibling& s : was->siblings) {
            bool stays = std::find(left.begin(), left.end(), s.at) != left.end() ||
                         std::any_of(types.begin(), types.end(), [&](type_id each) {
                             return *s.content == value(to_string(each));
                         });
            if (stays) {
                saw_all = false;
            } else {
                out.siblings.push_back(s);
            }
        }
    }
    if (saw_all) return *was;
    sibling given = written_by(at.given.at);
    given.stamp = at.given.stamp;
    given.content = at.given.content;
    out.siblings.push_back(std::move(given));
    arrange(out.siblings);
    return out;
}

reading conflict_index::read(const keyspace& state, const place& where) const {
    reading out;
    auto path = path_views(where.path);
    if (where.type == whole_name) {
        for (type_id each : state.types_at(path)) out.values.emplace_back(to_string(each));
        return out;
    }
    const object* there = state.find(path, where.type);
    if (there == nullptr) return out;
    if (const auto* writes = there->writes()) {
        if (auto ruled = read(path, where.type, *writes)) return *ruled;
        bool one = where.type.kind == type_kind::lww_register;
        for (const auto& e : *writes) {
            bool shown = is_present(e.payload.content) && (!one || &e == latest<value>(*writes));
            if (shown) out.values.push_back(e.payload.content);
        }
    } else if (const auto* rows = std::get_if<counter_store>(&there->data())) {
        out.values.emplace_back(rows->read());
    } else if (const auto* created = std::get_if<bounded_store>(&there->data())) {
        out.values.emplace_back(created->chosen()->read());
    } else if (is_sequence(where.type.kind)) {
        out.values.push_back(shown_items(there->as<sequence_store>().items(), where.type.kind));
    }
    return out;
}

// `settles` says for the audit trail how the conflict was settled, if no person is named.
void conflict_index::note(touched&& at, std::optional<open_conflict> now, const keyspace& state,
                          std::string_view settles, std::uint64_t stamp_ms, outcome& out) {
    auto known = open_.find(at.where);
    bool was = known != open_.end();
    if (now && now->is_of_copies()) copies_->news.insert(at.where);
    bool resolved = !at.who.empty();
    bool unchanged = was && now && same_siblings(known->second.what, now->what);
    // A resolution is reported even if the conflict looks as before, as a clash does in which each type was
    // written again.
    if (!resolved && (unchanged || (!was && !now))) return;
    // A bound that stays crossed was decided when it was crossed. Further writes by the same replicas decide
    // nothing. The same holds for bounded counters that were created at once, and for copies.
    bool stays_crossed = was && now && !resolved &&
                         (at.where.type.kind == type_kind::bounded_counter ||
                          (known->second.is_of_copies() && now->is_of_copies()) ||
                          (known->second.what.kind == conflict_kind::bound &&
                           now->what.kind == conflict_kind::bound));
    if (out.records && (resolved || (was && known->second.waits() && !now))) {
        const conflict* known_as = was ? &known->second.what : nullptr;
        reading left = read(state, at.where);
        out.entries.push_back(resolved
                                  ? audit_of_resolution(settled(at, known_as, state), left, at.who,
                                                        at.given.at, rules_.version())
                                  : audit_of_settled(*known_as, left, settles, rules_.version()));
    }
    if (out.records && now && !(stays_crossed && !is_joined(known->second.what, now->what)))
        out.entries.push_back(audit_of(now->what, now->made, rules_.version()));
    if (was) count(known->second, false);
    if (now) count(*now, true);
    if (!now) {
        if (!was) return;
        auto last_shown = shown_.extract(at.where);
        if (!last_shown.empty()) known->second.what = std::move(last_shown.mapped());
        if (out.tells) {
            out.events.push_back(
                {conflict_event::kind::closed, std::move(known->second), std::move(at.who)});
        }
        open_.erase(known);
        return;
    }
    now->since_ms = unchanged || stays_crossed ? known->second.since_ms : stamp_ms;
    if (out.tells) {
        out.events.push_back({was ? conflict_event::kind::changed : conflict_event::kind::opened,
                              shown(state, *now), std::move(at.who)});
        if (at.where.type == whole_name) shown_[at.where] = out.events.back().now.what;
    }
    if (was) {
        known->second = std::move(*now);
    } else {
        open_.emplace(std::move(at.where), std::move(*now));
    }
}

void conflict_index::update(const keyspace& state, std::span<touched> where, std::uint64_t stamp_ms,
                            outcome& out) {
    for (touched& each : where) {
        auto now = conflict_at(state, path_views(each.where.path), each.where.type);
        // A large change packs its own keys again.
        if (state.is_paged() && now && state.cold()->block_bytes_of(each.where.path.front()) > 0)
            parked_.candidates.push_back(each.where.path.front());
        note(std::move(each), std::move(now), state, settled_by_write, stamp_ms, out);
    }
    if (!parked_.candidates.empty()) park_packed(state);
}

void conflict_index::show(const keyspace& state) {
    shown_.clear();
    for (const auto& [where, one] : open_) {
        if (where.type == whole_name) shown_[where] = shown(state, one).what;
    }
}

namespace {
audit_entry dated_audit_of(const open_conflict& one, std::uint64_t rules_version) {
    audit_entry out = audit_of(one.what, one.made, rules_version);
    out.at = hlc::at_ms(one.since_ms);
    return out;
}
} // namespace

std::vector<audit_entry> conflict_index::decisions() const {
    std::vector<audit_entry> out;
    for_each({}, false, [&](const place&, const open_conflict& one) {
        out.push_back(dated_audit_of(one, rules_.version()));
        return out.size() < limits::audits_at_once_max;
    });
    return out;
}

std::optional<audit_entry> conflict_index::ended_by_rules(const keyspace& state,
                                                          const audit_entry& last) const {
    const read_scope pins(state);
    const object* there = state.find(path_views(last.path), last.type);
    if (there == nullptr) return std::nullopt;
    conflict was{last.kind, last.path, last.type, {}};
    if (const auto* writes = there->writes()) {
        was.siblings = siblings(*writes);
    } else if (const auto* rows = std::get_if<counter_store>(&there->data())) {
        was.siblings = siblings(*rows);
    }
    const bool has_same_writes =
        was.siblings.size() == last.siblings.size() + last.siblings_left_out &&
        std::equal(last.siblings.begin(), last.siblings.end(), was.siblings.begin(),
                   [](const audited_sibling& a, const sibling& b) { return a.at == b.at; });
    if (last.kind != conflict_kind::bound && !has_same_writes) return std::nullopt;
    return audit_of_settled(was, read(state, {last.path, last.type}), settled_by_new_rules,
                            rules_.version());
}

void conflict_index::date_each(const std::function<void(audit_entry&)>& dates) {
    std::vector<std::uint64_t> ages_ms;
    ages_ms.reserve(size());
    for_each({}, false, [&](const place&, const open_conflict& one) {
        audit_entry entry = dated_audit_of(one, rules_.version());
        dates(entry);
        ages_ms.push_back(entry.at.ms());
        return true;
    });
    set_ages(ages_ms);
}

void conflict_index::walk(const map_store& parent, std::vector<std::string_view>& path,
                          const std::function<void(type_id)>& visit, std::string_view only) const {
    std::string_view name;
    std::size_t live = 0; // under that name
    const auto& all = parent.children();
    for (auto at = only.empty() ? all.begin() : all.lower_bound(child_ref{only, before_all_types});
         at != all.end() && (only.empty() || at->key.name() == only); ++at) {
        const auto& child = *at;
        if (child.key.name() != name) live = 0;
        name = child.key.name();
        path.push_back(name);
        if (child.value.live() && ++live == 2) visit(whole_name);
        if (const auto* writes = child.value.writes()) {
            if (writes->size() > 1 || rules_.may_bound(path, child.key.type()))
                visit(child.key.type());
        } else if (const auto* map = std::get_if<map_store>(&child.value.data())) {
            walk(*map, path, visit);
        } else if (std::holds_alternative<counter_store>(child.value.data())) {
            if (rules_.may_bound(path, child.key.type())) visit(child.key.type());
        } else if (const auto* created = std::get_if<bounded_store>(&child.value.data())) {
            if (created->instances().size() > 1) visit(child.key.type());
        }
        path.pop_back();
    }
}

// Only a bound can make a conflict in a packed key without concurrent writes. Parked keys are left out.
void conflict_index::walk_all(const keyspace& state, std::vector<std::string_view>& path,
                              const std::function<void(type_id)>& visit,
                              const std::function<void(std::string_view)>& after_key) const {
    if (!state.is_paged()) return walk(state.resident(), path, visit);
    auto walk_key = [&](const map_store& root, std::string_view key) {
        if (parked_.all.contains(key)) return;
        walk(root, path, visit, key);
        if (&root != &state.resident()) after_key(key);
    };
    // Both kinds of keys are merged, so that conflicts are found in the same order under every budget.
    const auto bounded = rules_.bounded_ranges();
    auto next = bounded.begin();
    std::string walked_below;
    auto walk_bounded_upto = [&](std::string_view last) {
        for (; next != bounded.end() && next->first <= last; ++next) {
            for (key_cursor at(state, std::max(next->first, walked_below), next->second); at;
                 at.next_key()) {
                const read_scope pins(state);
                walk_key(at.around(), at->key.name());
            }
            walked_below = std::max(walked_below, next->second);
        }
    };
    // Blocks of 0.6.0 have no mark for concurrent arrays of attachments.
    const bool last_writer_wins = rules_.empty() && !has_attachment_table(state);
    for_each_key_with_siblings(state, last_writer_wins ? mark_mv_siblings : mark_siblings,
                               [&](const map_store& root, std::string_view key) {
                                   walk_bounded_upto(key);
                                   if (key >= walked_below) walk_key(root, key);
                               });
    walk_bounded_upto("\xFF");
}

std::vector<conflict_index::place> conflict_index::contested_in(const keyspace& state,
                                                                std::string_view key) const {
    std::vector<place> out;
    std::vector<std::string_view> path;
    walk(
        state.root_of(key), path, [&](type_id type) { out.push_back({owned_path(path), type}); },
        key);
    if (!has_rival_copies()) return out;
    const copy_index::rival_map& rivals = copies_->rivals();
    for (auto at = rivals.lower_bound({{std::string(key)}, whole_name});
         at != rivals.end() && at->first.path.front() == key; ++at) {
        if (!std::ranges::contains(out, at->first)) out.push_back(at->first);
    }
    return out;
}

std::uint64_t conflict_index::hash_of_readings(const keyspace& state, std::string_view key) const {
    if (rules_.empty()) return 0;
    byte_writer all;
    for (const place& where : contested_in(state, key)) {
        const auto found = conflict_at(state, path_views(where.path), where.type);
        if (!found || !found->made.read) continue;
        for (const std::string& part : where.path) all.text(part);
        all.varint(found->made.read->values.size());
        for (const value& one : found->made.read->values) encode(all, one);
    }
    return all.size() == 0 ? 0 : hash_of(as_text(all.view()));
}

void conflict_index::rebuild(const keyspace& state, std::uint64_t stamp_ms, outcome& out,
                             const std::optional<std::vector<std::string>>& keys) {
    const decision_pass pass;
    unpark_changed(state, keys);
    std::set<place> before = read_copy_notes(state, {}, true);
    for (const auto& [where, one] : open_) before.insert(where);
    for (const place& where : before) {
        const read_scope pins(state);
        auto now = conflict_at(state, path_views(where.path), where.type);
        note({where}, std::move(now), state, settled_within_state, stamp_ms, out);
    }
    std::vector<std::string_view> path;
    auto look = [&](type_id type) {
        auto now = conflict_at(state, path, type);
        if (!now) return;
        note({{owned_path(path), type}}, std::move(now), state, settled_within_state, stamp_ms,
             out);
    };
    if (!keys) return walk_all(state, path, look, [&](std::string_view key) { park(state, key); });
    for (const std::string& key : *keys) {
        if (parked_.all.contains(key)) continue;
        const read_scope pins(state);
        walk(state.root_of(key), path, look, key);
        park(state, key);
    }
}

void conflict_index::load(const keyspace& state, std::uint64_t newest_ms) {
    const decision_pass pass;
    std::vector<std::string_view> path;
    auto look = [&](type_id type) {
        auto found = conflict_at(state, path, type);
        if (!found) return;
        for (const sibling& s : found->what.siblings)
            found->since_ms = std::max(found->since_ms, s.stamp.ms());
        if (found->since_ms == 0) found->since_ms = newest_ms;
        const auto [at, is_new] = open_.emplace(place{owned_path(path), type}, std::move(*found));
        if (is_new) count(at->second, true);
        if (at->second.is_of_copies()) copies_->news.insert(at->first);
    };
    for (const place& where : read_copy_notes(state, {}, true)) {
        const read_scope pins(state);
        path = path_views(where.path);
        look(where.type);
    }
    path.clear();
    walk_all(state, path, look, [&](std::string_view key) { park(state, key); });
}

// Other rules give each conflict another id, so subscribers hear of each, also if it reads as before.
std::vector<std::string> conflict_index::adopt(const keyspace& state, weft::rules fresh,
                                               std::uint64_t stamp_ms, outcome& out) {
    const bool is_same_version = fresh.version() == rules_.version();
    const decision_pass pass;
    conflict_index before = std::exchange(*this, of_other_rules(std::move(fresh)));
    shown_ = std::move(before.shown_);
    load(state, stamp_ms);

    std::vector<std::string> keys;
    std::vector<std::uint64_t> ages_ms; // of the conflicts that are open now
    std::size_t entries_left = limits::audits_at_once_max;
    std::size_t event_bytes = 0;
    for_each_of_both(
        before, *this, [&](const place& where, const open_conflict* was, const open_conflict* now) {
            const read_scope pins(state);
            const std::optional<reading> none;
            if (now != nullptr) ages_ms.push_back(was != nullptr ? was->since_ms : stamp_ms);
            if ((was != nullptr ? was->made.read : none) !=
                    (now != nullptr ? now->made.read : none) &&
                (keys.empty() || keys.back() != where.path.front()))
                keys.push_back(where.path.front());
            const bool is_as_before = was != nullptr && now != nullptr && was->made == now->made;
            if (!is_as_before && entries_left == 0) {
                ++out.entries_left_out;
            } else if (!is_as_before) {
                --entries_left;
                out.entries.push_back(
                    now != nullptr ? audit_of(now->what, now->made, rules_.version())
                                   : audit_of_settled(was->what, read(state, where),
                                                      settled_by_new_rules, rules_.version()));
            }
            if (!out.tells || (is_as_before && is_same_version)) return;
            event_bytes += bytes_with_values(now != nullptr ? *now : *was);
            if (event_bytes > limits::rule_events_bytes_max) {
                ++out.events_left_out;
            } else if (now == nullptr) {
                out.events.push_back({conflict_event::kind::closed, *was, {}});
            } else {
                out.events.push_back(
                    {was != nullptr ? conflict_event::kind::changed : conflict_event::kind::opened,
                     shown(state, *now),
                     {}});
                out.events.back().now.since_ms = ages_ms.back();
                if (where.type == whole_name) shown_[where] = out.events.back().now.what;
            }
        });
    set_ages(ages_ms);
    return keys;
}

std::vector<conflict_index::place>
conflict_index::at_and_below(std::span<const std::string_view> path) const {
    std::vector<place> out;
    std::vector<std::string> prefix = owned_path(path);
    auto add_if_below = [&](const place& where) {
        const bool is_below = where.path.size() >= prefix.size() &&
                              std::equal(prefix.begin(), prefix.end(), where.path.begin());
        if (is_below) out.push_back(where);
        return is_below;
    };
    const place first{prefix, whole_name};
    if (path.empty() || parked_.all.contains(path.front())) {
        for_each(first, false,
                 [&](const place& where, const open_conflict&) { return add_if_below(where); });
    } else {
        for (auto at = open_.lower_bound(first); at != open_.end() && add_if_below(at->first);)
            ++at;
    }
    return out;
}

} // namespace weft
