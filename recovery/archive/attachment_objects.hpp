#pragma once
#include "recovery/stores/object_store.hpp"
#include "replica/state/attachment_table.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

// Where the repository of an area keeps attachments: docs/internals/formats.md, "Repository". Each `store`
// here is that of one area, and calls block.
namespace weft {

inline constexpr std::string_view attachment_objects_prefix = "attachments/";
inline constexpr std::string_view archived_lists_prefix = "attachments/files/";

[[nodiscard]] std::string object_of_part(const sha256_digest& hash);
// The list of an attachment's parts. It is written after all of them.
[[nodiscard]] std::string object_of_list(const attachment_entry& entry);
// The list and all parts.
[[nodiscard]] std::vector<std::string> objects_of_attachment(const attachment_entry& entry);

// The names of all such objects.
[[nodiscard]] result<std::set<std::string>> attachment_objects(object_store& store);
// Whether these names include the list and all parts.
[[nodiscard]] bool has_whole_attachment(const std::set<std::string>& objects,
                                        const attachment_entry& entry);
// not_found, or log_damaged.
[[nodiscard]] result<bytes> get_part(object_store& store, const part_id& part);
// Nothing if `objects` has no list of that file.
[[nodiscard]] result<std::optional<attachment_entry>>
get_attachment_list(object_store& store, const std::set<std::string>& objects,
                    const std::string& sha256);
// Whether the content fits the name. Objects of other kinds pass.
[[nodiscard]] result<void> check_attachment_object(std::string_view name, byte_view content);

} // namespace weft
