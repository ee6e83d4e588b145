#pragma once
#include "recovery/stores/object_store.hpp"

#include <string>
#include <string_view>

// A NAS, a file manager or a sync tool may put files of its own into a repository. They are not read as
// objects, and never deleted. Names are those in the store of the common area, or of one area.
namespace weft {

// Whether weft gives no object that name. The names are in docs/internals/formats.md, "Repository".
[[nodiscard]] bool has_foreign_name(std::string_view name);

// The same, but users choose the names of backups. So below `backups/` the first bytes decide, too.
[[nodiscard]] result<bool> is_foreign(object_store& store, const std::string& name);

} // namespace weft
