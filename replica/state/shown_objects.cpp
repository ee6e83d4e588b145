#include "replica/state/shown_objects.hpp"

#include "base/reserved_key.hpp"
#include "crdt/sequence/object_name.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>

namespace weft {
namespace {

// `path` ends with the object's name, and is as before when this returns.
bool rules_hide(const object& there, type_id type, std::vector<std::string_view>& path,
                const conflict_index& rules) {
    if (const auto* writes = there.writes()) {
        auto ruled = rules.read(path, type, *writes);
        return ruled && ruled->values.empty();
    }
    return std::ranges::all_of(there.as<map_store>().children(), [&](const child_entry& child) {
        if (!child.value.live()) return true;
        path.push_back(child.key.name());
        bool is_hidden = rules_hide(child.value, child.key.type(), path, rules);
        path.pop_back();
        return is_hidden;
    });
}

} // namespace

bool may_be_ruled_out(const object& there, type_id type) {
    if (const auto* writes = there.writes()) return writes->size() > 1;
    if (type.kind != type_kind::map) return false;
    const auto& map = there.as<map_store>();
    return std::ranges::all_of(map.children(),
                               [](const child_entry& child) {
                                   return !child.value.live() ||
                                          may_be_ruled_out(child.value, child.key.type());
                               }) &&
           map.creations() == nullptr;
}

bool is_ruled_out(const object& there, type_id type, std::span<const std::string_view> above,
                  std::string_view name, const conflict_index& rules) {
    if (!may_be_ruled_out(there, type)) return false;
    std::vector<std::string_view> path(above.begin(), above.end());
    path.push_back(name);
    return rules_hide(there, type, path, rules);
}

const child_entry* first_shown(const map_store& in, std::span<const std::string_view> above,
                               std::string_view name, const conflict_index* rules) {
    const child_entry* first = first_live(in, name);
    if (first == nullptr || rules == nullptr || rules->rules().empty() ||
        is_shown(*first, above, rules))
        return first;
    const auto& all = in.children();
    for (auto at = all.lower_bound(child_ref{name, before_all_types});
         at != all.end() && at->key.name() == name; ++at) {
        if (is_shown(*at, above, rules)) return &*at;
    }
    return nullptr;
}

const child_entry* first_shown(const key_cursor& at, const conflict_index* rules) {
    if (is_reserved(at->key.name())) return nullptr;
    return is_shown(*at, {}, rules) ? &*at : first_shown(at.around(), {}, at->key.name(), rules);
}

scanned_object map_or_first(const keyspace& state, std::string_view key,
                            const conflict_index* rules) {
    if (scanned_object record = scanned_object::record_at(state, key)) return record;
    auto decoded = state.decoded(key);
    const map_store& root = (decoded ? *decoded : state).resident();
    const child_entry* map = root.children().find_entry(child_ref{key, {type_kind::map}});
    return {state, std::move(decoded),
            map != nullptr && is_shown(*map, {}, rules) ? map : first_shown(root, {}, key, rules)};
}

// Rules hide no map with such a field, and a hidden map with any field is resident.
bool shows_ranked_map(const keyspace& state, std::string_view key) {
    if (!state.expiries().hides_any()) return true;
    const child_entry* map =
        state.resident().children().find_entry(child_ref{key, {type_kind::map}});
    return map == nullptr || map->value.live();
}

std::size_t count_shown(const map_store& in, std::span<const std::string_view> above,
                        const conflict_index* rules) {
    if (rules == nullptr || !rules->may_hide()) return in.live_children();
    std::size_t out = 0;
    for (const child_entry& child : in.children()) out += is_shown(child, above, rules) ? 1 : 0;
    return out;
}

// The rules of weft hide only objects with a kept remove, and those are resident.
std::size_t count_users_objects(const keyspace& state, const conflict_index* rules) {
    const map_store& resident = state.resident();
    std::size_t out = state.objects() - resident.live_children() + count_shown(resident, {}, rules);
    if (rules != nullptr && rules->hides_values() && state.is_paged()) {
        state.cold()->for_each_marked(mark_siblings, [&](std::string_view key) {
            const auto one = state.decoded(key);
            out -= one->objects() - count_shown(one->resident(), {}, rules);
        });
    }
    for (auto at = resident.children().lower_bound(child_ref{reserved_prefix, before_all_types});
         at != resident.children().end() && is_reserved(at->key.name()); ++at)
        out -= is_shown(*at, {}, rules) ? 1 : 0;
    return out;
}

void for_each_shown_key(const state_view& now, std::string_view prefix, std::string_view after,
                        const std::function<bool(std::string_view key)>& take) {
    std::string last(after);
    for (scan_cursor at(now.objects, std::max(prefix, after), std::string(prefix) + '\xFF'); at;
         ++at) {
        if (at->key() == last || is_reserved(at->key()) || !is_shown(*at, &now.conflicts)) continue;
        last = at->key();
        if (!take(last)) return;
    }
}

std::size_t count_shown_keys(const state_view& now, std::string_view prefix, bool only_maps) {
    std::size_t out = 0;
    std::string last;
    for (scan_cursor at(now.objects, prefix, std::string(prefix) + '\xFF'); at;) {
        if (at->is_record()) {
            out += at.skip_records();
            continue;
        }
        if ((only_maps ? at->type() == type_id{type_kind::map} : at->key() != last) &&
            !is_reserved(at->key()) && is_shown(*at, &now.conflicts)) {
            ++out;
            if (!only_maps) last = at->key();
        }
        ++at;
    }
    return out;
}

// No rule hides a map in a flat record, because that has no concurrent writes.
map_view find_shown_map(const state_view& now, std::span<const std::string_view> path) {
    if (now.conflicts.rules().empty() || now.objects.is_flat(path[0]))
        return now.objects.find_map(path);
    return find_shown(now, path, {type_kind::map});
}

std::vector<type_id> shown_types(const state_view& now, std::span<const std::string_view> path) {
    std::vector<type_id> out = now.objects.types_at(path);
    if (!now.conflicts.rules().empty() && !now.objects.is_flat(path[0]))
        std::erase_if(out, [&](type_id type) { return find_shown(now, path, type) == nullptr; });
    return out;
}

const child_entry* shown_object_in(const object* objects, std::span<const std::string_view> path,
                                   std::string_view name, const conflict_index* rules) {
    return objects == nullptr ? nullptr : first_shown(objects->as<map_store>(), path, name, rules);
}

std::optional<objects_version> version_of(const object* objects, const conflict_index* rules) {
    if (objects == nullptr || (rules != nullptr && rules->may_hide())) return std::nullopt;
    const auto& all = objects->as<map_store>();
    return objects_version{all.losses(), static_cast<std::uint32_t>(all.live_children())};
}

list_content content_of_list(const object* list, const object* objects,
                             std::span<const std::string_view> path, const conflict_index* rules) {
    auto has_content = [&](std::string_view name) {
        return shown_object_in(objects, path, name, rules) != nullptr;
    };
    return {sequence_items_in(list), std::ref(has_content), version_of(objects, rules)};
}

list_content content_of_list(const map_store& around, const object& list,
                             std::span<const std::string_view> path, const conflict_index* rules) {
    return content_of_list(&list, around.find({path.back(), {type_kind::list_objects}}), path,
                           rules);
}

list_content content_of_list(const state_view& now, std::span<const std::string_view> path) {
    const object* list = now.objects.find(path, {type_kind::list});
    if (!sequence_items_in(list).has_moved_objects()) return sequence_items_in(list);
    return content_of_list(*now.objects.around(path), *list, path, &now.conflicts);
}

// Mostly the element is the item that first stood for the object.
bool is_listed(const keyspace& state, std::span<const std::string_view> path) {
    if (const flat_map top = state.flat_map_of(path[0]);
        top && top.locate(path.subspan(1), {type_kind{type_in_object_name(path.back())}}, nullptr))
        return true;
    const object* list = state.find(path.first(path.size() - 1), {type_kind::list});
    if (list == nullptr) return false;
    const sequence& items = list->as<sequence_store>().items();
    return items.is_shown(item_in_object_name(path.back())) ||
           !items.moved().places_of(path.back()).empty();
}

bool is_in_shown_elements(const state_view& now, std::span<const std::string_view> path) {
    for (std::size_t depth = 1; depth < path.size(); ++depth) {
        std::string_view name = path[depth];
        if (!is_object_name(name)) continue;
        const sequence& items =
            sequence_items_in(now.objects.find(path.first(depth), {type_kind::list}));
        if (items.is_shown(item_in_object_name(name))) continue;
        const auto list = path.first(depth);
        if (items.moved().places_of(name).empty() ||
            shown_object_in(now.objects.find_record(list, {type_kind::list_objects}), list, name,
                            &now.conflicts) == nullptr)
            return false;
    }
    return true;
}

} // namespace weft
