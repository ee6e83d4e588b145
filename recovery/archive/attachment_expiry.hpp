#pragma once
#include "recovery/archive/archive_reader.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// The objects of attachments in one area's repository that no moment needs: the table of no backup in
// `staying` has their file, and no run in a pack that `stays` enters it.
//
// None below format level 8, because an archiver of 0.6.0 would not store a deleted file again. An error if
// something that may need a file cannot be read.
[[nodiscard]] result<std::set<std::string>>
unneeded_attachment_objects(archive_reader& archive, const std::vector<listed_backup>& staying,
                            const std::function<bool(const std::string& pack)>& stays);

} // namespace weft
