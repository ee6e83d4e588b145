#pragma once
#include "base/env.hpp"
#include "replica/state/attachment_table.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The files of the parts of attachments, in a folder of the member's directory: docs/internals/formats.md,
// "Attachments". A part is written as a draft, and gets its own name only when it is whole and durable. All
// calls that take a folder block.
namespace weft {

inline constexpr std::string_view attachments_folder = "attachments";

// Tells drafts of one part apart.
enum class draft_tag : std::uint64_t {};

// Some bytes of a part; by default all.
struct part_slice {
    std::uint32_t offset = 0;
    std::size_t size_max = SIZE_MAX;
};

// What the names of all files of that area begin with.
[[nodiscard]] std::string prefix_of_parts(const disk& names, const std::string& area);
[[nodiscard]] std::string name_of_part(const disk& names, const part_id& part);
[[nodiscard]] bool is_name_of_part(std::string_view name);
[[nodiscard]] bool is_name_of_draft(std::string_view name);

// The draft must have `offset` bytes of the part. With 0 it begins anew.
[[nodiscard]] result<void> append_to_draft(disk& folder, const part_id& part, draft_tag tag,
                                           std::uint32_t offset, byte_view data);
// Makes a draft of the same part for another area. The part is checked as by read_checked_part.
[[nodiscard]] result<void> copy_to_draft(disk& folder, const part_id& part, const part_id& copy,
                                         draft_tag tag, sha256_hasher& into);
// bad_message if the draft does not have the part's hash.
[[nodiscard]] result<void> check_draft(disk& folder, const part_id& part, draft_tag tag);
// Gives whole drafts their own names, durably.
[[nodiscard]] result<void> publish_drafts(disk& folder, std::span<const part_id> parts,
                                          draft_tag tag);
void remove_drafts(disk& folder, std::span<const part_id> parts, draft_tag tag);

// Some bytes of a part, unchecked. log_damaged if the file is too short.
[[nodiscard]] result<bytes> read_part_slice(disk& folder, const part_id& part, std::uint32_t offset,
                                            std::size_t size);
// Checks a whole part, and gives the slice. log_damaged if the part does not have its hash; the file is then
// put aside. Otherwise the whole part is added to `into`, unless that is null.
[[nodiscard]] result<bytes> read_checked_part(disk& folder, const part_id& part, part_slice wanted,
                                              sha256_hasher* into);
// Removes the parts of that area whose names `goes` accepts, also those that were put aside, unless they were
// written at `before_ms` or later. Gives their names.
[[nodiscard]] result<std::vector<std::string>>
erase_some_parts(disk& folder, const std::string& area,
                 const std::function<bool(const std::string& name)>& goes, std::uint64_t before_ms);
// Removes all files of that area, durably.
[[nodiscard]] result<void> erase_parts(disk& folder, const std::string& area);

// The name that a file of `from` has in `to`, which hides names with another key. Nothing for a draft, and
// for a file that no longer says which part it is.
[[nodiscard]] result<std::optional<std::string>>
name_with_other_key(disk& from, std::string_view name, const disk& to);

} // namespace weft
