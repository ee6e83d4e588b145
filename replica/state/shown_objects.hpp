#pragma once
#include "crdt/sequence/list_content.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/scan_cursor.hpp"

#include <functional>
#include <span>
#include <string_view>
#include <vector>

// Which objects readers see. Every interface asks these functions, because `object::live` knows no conflict
// rules. A register that a rule reads as removed is absent, and so is a plain map that holds nothing else.
// `rules` may be null everywhere; `above` is the path of the map `in`, and empty for the keyspace.
namespace weft {

// Whether the rules could hide a live object at all. It needs no path, and mostly looks at one register.
[[nodiscard]] bool may_be_ruled_out(const object& there, type_id type);
// Whether the rules hide the live object `name` below `above`.
[[nodiscard]] bool is_ruled_out(const object& there, type_id type,
                                std::span<const std::string_view> above, std::string_view name,
                                const conflict_index& rules);

// Whether readers see a child of a map.
[[nodiscard]] inline bool is_shown(const child_entry& child,
                                   std::span<const std::string_view> above,
                                   const conflict_index* rules) {
    return child.value.live() &&
           (rules == nullptr || rules->rules().empty() ||
            !is_ruled_out(child.value, child.key.type(), above, child.key.name(), *rules));
}
// The same for a top-level object. No rule hides a packed record: a map that one may hide is none.
[[nodiscard]] inline bool is_shown(const scanned_object& one, const conflict_index* rules) {
    return one.is_record() || is_shown(one.entry(), {}, rules);
}
// The map of a key, or else its first object that readers see. Empty if they see none.
[[nodiscard]] scanned_object map_or_first(const keyspace& state, std::string_view key,
                                          const conflict_index* rules);
// Whether readers see the map of a key whose rank in an index is known, and not null. It reads no block.
[[nodiscard]] bool shows_ranked_map(const keyspace& state, std::string_view key);
// The child of that name that a read without a type gives; null if readers see none.
[[nodiscard]] const child_entry* first_shown(const map_store& in,
                                             std::span<const std::string_view> above,
                                             std::string_view name, const conflict_index* rules);
// The same for the key at whose first entry a cursor stands. Null for a reserved key.
[[nodiscard]] const child_entry* first_shown(const key_cursor& at, const conflict_index* rules);
// How many children readers see. O(1) unless a rule keeps removes.
[[nodiscard]] std::size_t count_shown(const map_store& in, std::span<const std::string_view> above,
                                      const conflict_index* rules);

// The object at a path; null if readers do not see it.
[[nodiscard]] inline const object*
find_shown(const state_view& now, std::span<const std::string_view> path, type_id type) {
    const object* there = now.objects.find(path, type);
    if (there == nullptr || now.conflicts.rules().empty()) return there;
    return is_ruled_out(*there, type, path.first(path.size() - 1), path.back(), now.conflicts)
               ? nullptr
               : there;
}
// The same for a map. It decodes no flat record.
[[nodiscard]] map_view find_shown_map(const state_view& now,
                                      std::span<const std::string_view> path);
// As keyspace::flat_register, but nothing if a rule may read the register otherwise.
[[nodiscard]] inline std::optional<value>
shown_flat_register(const state_view& now, std::span<const std::string_view> path, type_id type) {
    std::optional<value> out = now.objects.flat_register(path, type);
    if (out && now.conflicts.rules().may_decide(path, type, 1)) out.reset();
    return out;
}
// The types that readers see under one name. A read without a type takes the first.
[[nodiscard]] std::vector<type_id> shown_types(const state_view& now,
                                               std::span<const std::string_view> path);

// The object `name` of the list at `path`; null if it has no content. `objects` are the list_objects of that
// list, and may be null.
[[nodiscard]] const child_entry* shown_object_in(const object* objects,
                                                 std::span<const std::string_view> path,
                                                 std::string_view name,
                                                 const conflict_index* rules);
// What list_content needs to know of these list_objects. Nothing while a rule may hide content.
[[nodiscard]] std::optional<objects_version> version_of(const object* objects,
                                                        const conflict_index* rules);
// The elements of the list at `path`. Both `list` and its `objects` may be null.
[[nodiscard]] list_content content_of_list(const object* list, const object* objects,
                                           std::span<const std::string_view> path,
                                           const conflict_index* rules);
// The same for a list that is a child of `around`.
[[nodiscard]] list_content content_of_list(const map_store& around, const object& list,
                                           std::span<const std::string_view> path,
                                           const conflict_index* rules);
// The same for a list of a state. It has no elements if it is not there.
[[nodiscard]] list_content content_of_list(const state_view& now,
                                           std::span<const std::string_view> path);
// Whether an element of a list stands for the object at `path`, also if that has no content.
[[nodiscard]] bool is_listed(const keyspace& state, std::span<const std::string_view> path);
// Whether each list on a path shows the object that the path leads through. A concurrent write into a deleted
// element is stored, and nobody reads it.
[[nodiscard]] bool is_in_shown_elements(const state_view& now,
                                        std::span<const std::string_view> path);

// Calls `take` with each key of which readers see an object, if it has that prefix and comes behind `after`,
// until `take` returns false. A key is valid only during that call. Packed records are not decoded.
void for_each_shown_key(const state_view& now, std::string_view prefix, std::string_view after,
                        const std::function<bool(std::string_view key)>& take);
// How many such keys there are; with `only_maps`, those whose map readers see. Whole blocks of packed records
// are not read.
[[nodiscard]] std::size_t count_shown_keys(const state_view& now, std::string_view prefix,
                                           bool only_maps);

// The top-level objects that readers see, without those of reserved keys.
[[nodiscard]] std::size_t count_users_objects(const keyspace& state, const conflict_index* rules);
// The same for a replica's state and rules.
[[nodiscard]] inline std::size_t count_users_objects(const state_view& now) {
    return count_users_objects(now.objects, &now.conflicts);
}

} // namespace weft
