#include "replica/history/merge_losses.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "base/shell_word.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/withdrawn_maps.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h> // IWYU pragma: keep (has fmt::join from version 11 on)

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::size_t removals_kept_min = 1'000;
constexpr std::size_t losses_reported_max = 10;        // at once
constexpr std::size_t late_edits_reported_max = 1'000; // nothing else lists those
constexpr std::int64_t losses_report_ms = 5'000;
constexpr const char* element_edit_event = "element.edit_dropped";
constexpr const char* field_edit_event = "field.edit_dropped";
constexpr const char* late_edit_event = "document.edited_after_move";

std::size_t removal_hash(std::span<const std::string_view> path) {
    std::size_t out = 0;
    for (std::string_view name : path) out = out * 31 + std::hash<std::string_view>()(name);
    return out;
}

} // namespace

void merge_losses::note_removal(std::span<const std::string_view> path, dot at) {
    if (is_object_name(path.back()) || is_reserved(path.front()) || is_in_marks(path)) return;
    if (removals_[0].size() == removals_kept_min) removals_[1] = std::exchange(removals_[0], {});
    removals_[0][removal_hash(path)] = at;
}

void merge_losses::note(const keyspace& state, const operation& op, const contested& where,
                        const operation_seen& seen) {
    if (is_reserved(op.path.front()) || is_in_marks(op.path)) return;
    if (where.object && op.type == type_id{}) check_array(op.path, state.find(op.path, op.type));
    if (op.what == action::erase) return note_erased(state, op, seen.writer());
    if (op.what == action::remove) {
        if (state.find(op.path, op.type) != nullptr || op.type.kind == type_kind::list_objects ||
            (op.type.kind == type_kind::map && state.find_record(op.path, op.type) != nullptr))
            touched_[owned_path(op.path)] = cause::removed;
        return;
    }
    for (std::size_t depth = next_emptied(state, op.path); depth > 0;
         depth = next_emptied(state, op.path, depth)) {
        const auto map = op.path.first(depth);
        marks_of_emptied(state.find_record(map, {type_kind::map}))->for_each_dot([&](dot mark) {
            if (!seen.covers(mark)) touched_.emplace(owned_path(map), cause::written_after_removal);
        });
    }
    for (std::size_t depth = op.path.size(); depth > 1; --depth) {
        const auto above = op.path.first(depth);
        if (is_object_name(above.back()))
            return (void)touched_.emplace(owned_path(above), cause::written);
        if (auto removal = removal_of(above); removal && !seen.covers(*removal))
            touched_.emplace(owned_path(above), cause::written_after_removal);
    }
}

void merge_losses::note_edit_after_move(std::string_view key, const std::string& writer,
                                        bool removes) {
    std::string text = fmt::format(
        "the document '{}' was moved to another area, or its creation was reverted, while {} ", key,
        writer.empty() ? "somebody" : "'" + writer + "'");
    text += removes ? "removed it, or a part of it. The moved record still has that"
                    : "edited it. What the edit wrote stays in this area: copy it into the record, "
                      "and delete it here. Save its files first, with 'weft attachment get', and "
                      "attach them there";
    add(late_edit_event, removes ? "" : key, std::move(text));
}

std::optional<dot> merge_losses::removal_of(std::span<const std::string_view> path) const {
    for (const auto& all : removals_) {
        auto found = all.empty() ? all.end() : all.find(removal_hash(path));
        if (found != all.end()) return found->second;
    }
    return std::nullopt;
}

// No remove follows the erasure of an element that its writer saw empty.
void merge_losses::note_erased(const keyspace& state, const operation& op, replica_id by) {
    const object* objects = state.find_record(op.path, {type_kind::list_objects});
    if (objects == nullptr) return;
    const auto& all = objects->as<map_store>();
    byte_reader in(op.argument.as_binary().value_or(byte_view()));
    std::size_t left = all.children().size() + removals_kept_min; // a peer chooses the ranges
    for (const auto& [author, first, end] : decode_ranges(in, author_of(by))) {
        for (std::uint64_t clock = first; clock < end && left > 0; ++clock, --left) {
            std::string name =
                object_name(static_cast<std::uint8_t>(type_kind::map), {author, clock});
            if (first_live(all, name) == nullptr) continue;
            place path = owned_path(op.path);
            path.push_back(std::move(name));
            touched_[std::move(path)] = cause::removed;
        }
    }
}

std::vector<dropped_write> merge_losses::end_change(const keyspace& state, dot first) {
    std::vector<dropped_write> out;
    for (const auto& [where, why] : std::exchange(touched_, {})) {
        // What is left after a removal is what its writer had not seen.
        auto is_meant = [first, of_others = why == cause::removed](dot one) {
            return of_others ? one.replica != first.replica
                             : one.replica == first.replica && one.counter >= first.counter;
        };
        const search in{state, is_meant, out};
        place path = where;
        if (why != cause::written_after_removal) search_name(in, path);
        if (why != cause::written) check_fragment(in, path);
    }
    // Places can lie inside each other.
    std::set<dot> known;
    std::erase_if(out, [&](const dropped_write& one) { return !known.insert(one.at).second; });
    return out;
}

std::vector<dropped_write> merge_losses::after_join(const keyspace& old, const keyspace& state,
                                                    std::span<const std::string> keys,
                                                    const version_vector& ours,
                                                    const version_vector& theirs) {
    std::vector<dropped_write> out;
    auto is_new = [&](dot one) { return ours.covers(one) != theirs.covers(one); };
    const search in{state, is_new, out, true};
    for (const std::string& key : keys) {
        const read_scope old_pins(old);
        const read_scope pins(state);
        place path{key};
        if (is_emptied_by_move(old, key) && moved_document(state, key) != nullptr &&
            !is_emptied_by_move(state, key))
            note_edit_after_move(key, {});
        // A new member does not report the losses of all times.
        if (is_reserved(key) || first_live(old.root_of(key), key) == nullptr) continue;
        search_name(in, path);
        if (const object* map = state.find(path_views(path), {type_kind::map}))
            search_fragments(in, path, old.find(path_views(path), {type_kind::map}), *map, theirs);
    }
    return out;
}

bool merge_losses::would_report(const keyspace& old, const keyspace& state, const std::string& key,
                                const version_vector& ours, const version_vector& theirs) {
    std::vector<loss> earlier = std::exchange(unreported_, {});
    const std::size_t left_out = left_out_;
    const bool drops = !after_join(old, state, {&key, 1}, ours, theirs).empty();
    left_out_ = left_out;
    return !std::exchange(unreported_, std::move(earlier)).empty() || drops;
}

// `old` is the map before the join. A removal by the other side shows only in the fields that it has lost.
void merge_losses::search_fragments(const search& in, place& path, const object* old,
                                    const object& map, const version_vector& theirs) {
    const auto& fields = map.as<map_store>();
    if (is_withdrawn(&map)) {
        const bool was_withdrawn = is_withdrawn(old);
        auto is_news = [&](dot one) { return !was_withdrawn || in.is_meant(one); };
        return check_fragment({in.state, is_news, in.found}, path);
    }
    if (old == nullptr || !old->live()) {
        if (auto removal = removal_of(path_views(path)); removal && !theirs.covers(*removal))
            check_fragment(in, path);
        return;
    }
    if (fields.live_children() < old->as<map_store>().live_children())
        check_fragment({in.state, [&](dot one) { return !theirs.covers(one); }, in.found}, path);
    for (const child_entry& child : fields.children()) {
        if (!is_container(child.key.type().kind) || child.key.name() == emptied_field) continue;
        path.emplace_back(child.key.name());
        search_fragments(in, path, old->as<map_store>().find({child.key.name(), child.key.type()}),
                         child.value, theirs);
        path.pop_back();
    }
}

void merge_losses::search_name(const search& in, place& path) {
    const map_store* around =
        in.state.is_hidden(path.front()) ? nullptr : in.state.around(path_views(path));
    if (around == nullptr) return;
    const auto& all = around->children();
    for (auto at = all.lower_bound(child_ref{path.back(), before_all_types});
         at != all.end() && at->key.name() == path.back(); ++at)
        search_object(in, path, at->key.type(), at->value);
}

void merge_losses::search_object(const search& in, place& path, type_id type, const object& there) {
    auto is_meant = [&] {
        bool out = false;
        there.for_each_dot([&](dot one) { out = out || in.is_meant(one); });
        return out;
    };
    if (path.size() > 1 && is_object_name(path.back()) && is_meant() &&
        !is_listed(in.state, path_views(path))) {
        const std::size_t before = in.found.size();
        find_writes(there, type, path, in.is_meant, in.found);
        if (in.found.size() == before) return;
        const std::vector<std::string_view> list(path.begin(), path.end() - 1);
        add(element_edit_event, path.front(),
            fmt::format(
                "an element of {} was removed while '{}' edited it, and the edit is gone with it",
                shown(list), writers_of(std::span(in.found).subspan(before))));
    } else if (const auto* map = std::get_if<map_store>(&there.data())) {
        for (const child_entry& child : map->children()) {
            path.emplace_back(child.key.name());
            search_object(in, path, child.key.type(), child.value);
            path.pop_back();
        }
    } else if (in.checks_arrays && type == type_id{} && there.writes()->size() > 1 && is_meant()) {
        check_array(path_views(path), &there);
    }
}

void merge_losses::check_array(std::span<const std::string_view> path, const object* there) {
    if (there == nullptr) return;
    for (const auto& one : *there->writes()) {
        if (!lost_reference(one.payload.content, {})) continue;
        const value winner = one_value_in(*there, path, {}, rules_).value_or(value());
        if (auto lost = lost_reference(one.payload.content, {&winner, 1}))
            add(lost_reference_event, path.front(), why_reference_lost(path, *lost));
    }
}

// A map that holds more than the concurrent writes was made anew.
void merge_losses::check_fragment(const search& in, place& path) {
    if (path.size() == 1 || is_object_name(path.back())) return;
    const object* map = in.state.find(path_views(path), {type_kind::map});
    if (map == nullptr) return;
    std::vector<dropped_write> writes;
    if (is_withdrawn(map)) {
        find_writes(*map, {type_kind::map}, path, in.is_meant, writes);
        if (writes.empty()) return;
        fragments_.insert(path);
        in.found.insert(in.found.end(), writes.begin(), writes.end());
        return add(field_edit_event, path.front(),
                   fmt::format("{} was emptied while '{}' edited it, and the edit is gone with it",
                               shown(path_views(path)), writers_of(writes)));
    }
    find_writes(*map, {type_kind::map}, path, [](dot) { return true; }, writes);
    if (writes.empty() || !std::ranges::all_of(writes, in.is_meant, &dropped_write::at)) return;
    add("field.partly_removed", path.front(),
        fmt::format("{} was removed while '{}' edited it, and is back with the fields of that "
                    "edit. A struct reads defaults for any others, so check it. If its fields "
                    "belong together, mark it with .as_whole() or weft.Whole",
                    shown(path_views(path)), writers_of(writes)));
}

std::string merge_losses::writers_of(std::span<const dropped_write> writes) const {
    std::set<std::string> names;
    for (const dropped_write& one : writes) {
        const std::string member = rules_.written_by(one.at).member;
        names.insert(member.empty() ? to_string(one.at.replica) : member);
    }
    return fmt::format("{}", fmt::join(names, "', '"));
}

void merge_losses::add(const char* event, std::string_view key, std::string text) {
    if (std::ranges::count(unreported_, text, &loss::text) > 0) return;
    if (std::cmp_equal(std::ranges::count(unreported_, event, &loss::event),
                       event == late_edit_event ? late_edits_reported_max : losses_reported_max)) {
        ++left_out_;
    } else {
        unreported_.push_back({event, std::string(key), std::move(text)});
    }
    check_invariants();
}

void merge_losses::report(const std::string& area, bool is_last) {
    if (unreported_.empty() || (step_.now < next_ && !is_last)) return;
    next_ = step_.now.after_ms(losses_report_ms);
    for (loss& one : unreported_) {
        if (one.event == element_edit_event || one.event == field_edit_event ||
            (one.event == late_edit_event && !one.key.empty()))
            one.text += fmt::format(". To see what was written, run: weft {} {}{}",
                                    one.event == late_edit_event ? "get" : "audit --key",
                                    word_for_shell(one.key),
                                    area.empty() ? "" : " --area " + word_for_shell(area));
        if (&one == &unreported_.back() && left_out_ > 0)
            one.text +=
                fmt::format(" ({} more such events are left out)", std::exchange(left_out_, 0));
        step_.report(severity::warning, one.event, one.text);
    }
    unreported_.clear();
}

void merge_losses::save(byte_writer& out) const {
    for (const auto& all : removals_) {
        out.varint(all.size());
        for (const auto& [hash, at] : all) {
            out.u64(hash);
            out.u64(static_cast<std::uint64_t>(at.replica));
            out.varint(at.counter);
        }
    }
}

void merge_losses::load(byte_reader& in) {
    for (auto& all : removals_) {
        for (std::size_t left = std::min(in.count(1), removals_kept_min); left > 0; --left) {
            dot& at = all[in.u64()];
            at = {replica_id{in.u64()}, in.varint()};
        }
    }
}

void merge_losses::check_invariants() const {
    WEFT_CHECK(left_out_ == 0 || unreported_.size() >= losses_reported_max);
    for (const auto& all : removals_) WEFT_CHECK(all.size() <= removals_kept_min);
}

} // namespace weft
