#pragma once
#include "base/env.hpp"

#include <cstdint>
#include <string_view>

// Files that are always written as a whole.
namespace weft {

// Replaces a file in place. In an area_store, removing and writing lie in one record, so a crash leaves the
// old content or the new one. Elsewhere it can leave neither.
[[nodiscard]] result<void> write_whole(disk& files, std::string_view name, byte_view content);

enum class file_sync : std::uint8_t {
    none,    // a power cut may leave the old content, or a damaged file
    durable, // it leaves the old content or the new one
};
// Replaces a file by writing it under the name `unfinished`, and renaming that.
[[nodiscard]] result<void> replace_file(disk& files, std::string_view name,
                                        std::string_view unfinished, byte_view content,
                                        file_sync sync);

} // namespace weft
