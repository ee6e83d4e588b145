#pragma once
#include "recovery/disk/volume_format.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A file in a directory of a volume: where its bytes lie.
struct volume_file {
    // The bytes from the end of the extent before, up to `end`.
    struct extent {
        std::uint64_t end = 0;      // an offset in the file
        std::uint64_t position = 0; // of its first byte; 0 while a replay has not met these bytes
    };

    std::uint64_t number = 0;
    const std::string* directory = nullptr; // null if the file has no name
    std::string name;
    std::uint64_t named_at = 0; // a position in the segment that holds its name
    std::vector<extent> extents;
    std::uint32_t handles = 0; // how often it is open

    [[nodiscard]] std::uint64_t size() const { return extents.empty() ? 0 : extents.back().end; }
    [[nodiscard]] std::uint64_t start_of(std::size_t at) const {
        return at == 0 ? 0 : extents[at - 1].end;
    }
    // The extent that holds the byte at `offset`; extents.size() if the file is too short.
    [[nodiscard]] std::size_t extent_at(std::uint64_t offset) const;
};

// The directories and files of a volume, as its entries make them. Holds no contents.
//
//   cost    about 150 bytes a file, and 16 for each write that cleaning has not joined with its neighbours
//   life    a file stays at its address while it has a name or is open
class volume_index {
public:
    // Takes in an entry about a file. `position` is where the entry ends, or where a write's data starts.
    void apply(const volume_entry& entry, std::uint64_t position);
    // Ends a replay: forgets the files without a name. Returns a file of which the name or some bytes do not
    // lie behind position `first`, or null.
    [[nodiscard]] const volume_file* finish_replay(std::uint64_t first);
    // Gives back one of the file's handles.
    void release(volume_file& file);

    [[nodiscard]] volume_file* find(std::string_view directory, std::string_view name) const;
    [[nodiscard]] volume_file* first_from(std::uint64_t number); // in the order of numbers; or null
    [[nodiscard]] std::vector<volume_file*>
    files_of(std::string_view directory) const;                 // sorted by name
    [[nodiscard]] std::vector<std::string> directories() const; // sorted
    // Whether a file that is removed but still open has bytes at these positions.
    [[nodiscard]] bool removed_file_uses(std::uint64_t first, std::uint64_t end) const;
    // About how many bytes a fresh copy of all named files would take.
    [[nodiscard]] std::uint64_t live_bytes() const { return live_bytes_; }

private:
    void give_name(volume_file& file, std::string directory, std::string name);
    void take_name(volume_file& file);
    void remove(volume_file& file);

    std::map<std::uint64_t, volume_file> files_;
    std::map<std::string, std::vector<volume_file*>, std::less<>> directories_;
    std::set<std::uint64_t> removed_but_open_;
    std::uint64_t live_bytes_ = 0;
};

} // namespace weft
