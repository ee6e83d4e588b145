#pragma once
#include "base/env.hpp"
#include "replica/state/attachment_table.hpp"

#include <optional>
#include <set>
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
// Of a file that was put aside as damaged: the name that it had. Else nothing.
[[nodiscard]] std::optional<std::string> name_before_damage(std::string_view name);

// The draft must have `offset` bytes of the part. With 0 it begins anew.
[[nodiscard]] result<void> append_to_draft(disk& folder, const part_id& part, draft_tag tag,
                                           std::uint32_t offset, byte_view data);
// A part's name and header have its hash. So until all its bytes have come, they wait in the draft of this
// id.
[[nodiscard]] inline part_id unfinished_part(const std::string& area) { return {area}; }
// Makes the draft of the part that has the `spooled` bytes of that unfinished one, and then `rest`.
[[nodiscard]] result<part_id> finish_draft(disk& folder, const std::string& area, draft_tag tag,
                                           std::uint32_t spooled, byte_view rest);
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
// When the part was written, or was given a time by the second function, in Unix milliseconds.
[[nodiscard]] result<std::uint64_t> time_of_part(disk& folder, const part_id& part);
[[nodiscard]] result<void> set_time_of_part(disk& folder, const part_id& part,
                                            std::uint64_t wall_ms);

struct found_part_file {
    std::string name;
    std::uint64_t size_bytes = 0;
    std::uint64_t written_ms = 0;
};
// Removes the parts with these names, also those that were put aside, unless they were written at `before_ms`
// or later. Gives those that it has removed, and the younger ones.
[[nodiscard]] std::vector<found_part_file>
erase_some_parts(disk& folder, const std::set<std::string>& names, std::uint64_t before_ms);
// Removes all files of that area, durably.
[[nodiscard]] result<void> erase_parts(disk& folder, const std::string& area);

// The name that a file of `from` has in `to`, which hides names with another key. Nothing for a draft, and
// for a file that no longer says which part it is.
[[nodiscard]] result<std::optional<std::string>>
name_with_other_key(disk& from, std::string_view name, const disk& to);

} // namespace weft
