#pragma once
#include "replica/types/disk_status.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

class object;
class replica;

// Goes through the state of an area for what it still has of deleted data. It erases the formats of deleted
// passages by a change, and notes what has to stay for merging.
class deleted_remains {
public:
    // Does a slice of the work. True when all is done. Loop thread only.
    [[nodiscard]] bool search_some(replica& area);
    void add_to(std::vector<kept_files>& report, const std::string& area) const;

private:
    enum kind : std::uint8_t { set_element, object_record, format, editor_document, kinds };
    struct tally {
        std::uint64_t bytes = 0;
        std::vector<std::string> keys; // the first few
        bool has_more_keys = false;
    };
    struct unused_formats;

    void search(std::vector<std::string_view>& path, const object& there,
                std::vector<unused_formats>& formats);
    void note(kind what, std::string_view key, std::uint64_t size);

    std::string next_key_;
    std::array<tally, kinds> found_;
};

} // namespace weft
