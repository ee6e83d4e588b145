#pragma once
#include "recovery/disk/block_checksums.hpp"
#include "recovery/disk/volume_index.hpp"

#include <deque>
#include <optional>

// What a replay of a volume had found at some durable position. The file can be deleted at any time.
// docs/internals/formats.md, "Volume index".
namespace weft {

inline constexpr std::string_view volume_checkpoint_file = "volume-index.weft";
// Its name once damage was found. No start uses it then, but a repair does.
inline constexpr std::string_view volume_salvage_file = "volume-salvage.weft";
inline constexpr std::string_view volume_checkpoint_magic = "weft-vi\n";

struct volume_segment {
    std::uint64_t number = 0;
    std::uint64_t start = 0;      // a position
    block_checksums written = {}; // of its header and its records

    [[nodiscard]] std::uint64_t end() const { return start + written.size; }
};

struct volume_checkpoint {
    std::string cluster;
    version_vector common; // covers all that the records depend on
    std::uint64_t oldest_needed = 0;
    std::uint64_t next_file = 1;
    area_store::doubts doubted;
    std::deque<volume_segment> segments; // oldest first, and at least one
};

[[nodiscard]] bytes encode(const volume_checkpoint& what, const volume_index& files);
// Nothing if it is damaged, or of another version. `files` must be empty, and is unusable then.
[[nodiscard]] std::optional<volume_checkpoint> decode_volume_checkpoint(byte_view content,
                                                                        volume_index& files);
// Whether the segments on the disk still begin with the bytes that it describes. Takes out those that were
// dropped since.
[[nodiscard]] bool fits_segments(volume_checkpoint& saved, disk& files);

} // namespace weft
