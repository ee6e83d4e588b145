#pragma once
#include "recovery/archive/archive_reader.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace weft {

struct unneeded_objects {
    std::set<std::string> names = {};
    std::string doubt = {}; // why none is named, although some seem unneeded
};

// The objects of attachments in one area's repository that no moment needs: the table of no backup in
// `staying` has their file, and no run in a pack that `stays` enters it.
//
// All stay below format level 8, because an archiver of 0.6.0 would not store a deleted file again. They also
// stay while runs are missing, or a state is in deep storage. An error if anything else cannot be read.
[[nodiscard]] result<unneeded_objects>
unneeded_attachment_objects(archive_reader& archive, const std::vector<listed_backup>& staying,
                            const std::function<bool(const std::string& pack)>& stays);

} // namespace weft
