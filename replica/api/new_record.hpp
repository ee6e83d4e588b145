#pragma once
#include "replica/api/untyped.hpp"
#include "replica/structs/member_tree.hpp"

// Writes a record under a new key in one call, with the operations that field by field would give. Both
// functions give false, with nothing done, if the record has to go that way: see store_access::create.
namespace weft {

// In place of create_document, if it `is_document`, and of write_members.
[[nodiscard]] bool put_new_record(store_access& all, const object_path& path,
                                  const member_tree& content, bool is_document);
// In place of untyped_handle::put.
[[nodiscard]] bool put_new_record(store_access& all, const object_path& path,
                                  std::span<const untyped_field> fields, bool is_document);

} // namespace weft
