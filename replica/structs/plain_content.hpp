#pragma once
#include "replica/api/store_access.hpp"
#include "replica/state/type_rules.hpp"
#include "replica/structs/json_as.hpp"

#include <optional>
#include <span>

// Writes JSON for callers without a shape, so that objects stay objects. Elements are compared and paired as
// those of a struct are (merging.hpp), and new ones get the types of their neighbours (stored_part.hpp). All
// calls are part of a transaction. `key_field` is as in untyped_handle::set.
namespace weft {

// Makes a flag, text, list or set read as `content`. wrong_type if that type cannot.
[[nodiscard]] result<void> write_content(store_access& all, path_names path, type_id type,
                                         const value& content, json_as how = json_as::neighbours,
                                         std::string_view key_field = {});
// Makes a list read as these elements.
[[nodiscard]] result<void> assign_list(store_access& all, path_names path,
                                       std::span<const value> wanted, json_as how,
                                       std::string_view key_field = {});

// Some elements of a list.
struct element_range {
    std::optional<std::uint64_t> first; // nothing: the end
    std::uint64_t count = 0;
};
// Puts `wanted` in the place of these elements.
[[nodiscard]] result<void> splice_list(store_access& all, path_names path, element_range old,
                                       std::span<const value> wanted, json_as how,
                                       std::string_view key_field = {});

// Call it after a remove at or below `path`. A moved object without content counts as deleted, and the
// positions behind it would shift. So a new object takes the place of the object if it has become empty.
[[nodiscard]] result<void> keep_emptied_elements(store_access& all, path_names path);

} // namespace weft
