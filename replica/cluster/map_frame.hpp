#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "topology/link_record.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// The content of a link_map_message: docs/internals/protocol.md, "The map of links".
struct map_frame {
    struct held_record { // the sender has that number of that process's record; 0: it has none
        std::uint64_t nonce = 0;
        std::uint64_t number = 0;

        bool operator==(const held_record&) const = default;
    };
    struct passed_record {
        std::string name;
        std::uint64_t nonce = 0;
        record_update update;

        bool operator==(const passed_record&) const = default;
    };

    bool wants_records = false; // the sender takes records, and passes them on
    bool needs_bridge =
        false;              // it asks the reader to do so, because no other way leads to somebody
    bool lists_all = false; // `held` lists all records that the sender has
    std::uint64_t question =
        0; // if not 0: the reader is to send what it has, and this number as `answer`
    std::uint64_t answer = 0;
    std::vector<held_record> held = {};
    std::optional<record_update> own = {}; // of the sender's record
    std::optional<record_update> view =
        {}; // of whom the sender reaches, for a reader without records
    std::vector<passed_record> passed = {}; // of other processes
    // For a reader without records: all members that it is to search for from now on.
    std::optional<std::vector<std::string>> missing = {};
    std::optional<std::uint64_t> rules_version = {}; // the sender's conflict rules have changed
    std::uint64_t rules_revision = 0;                // with `rules_version`

    bool operator==(const map_frame&) const = default;
};

[[nodiscard]] bytes encode_map_frame(const map_frame& what);
// bad_message for anything that is not a whole, well-formed frame within the limits.
[[nodiscard]] result<map_frame> decode_map_frame(byte_view data);
// At least the bytes that the update takes in a frame.
[[nodiscard]] std::size_t encoded_bytes_max(const record_update& update);

} // namespace weft
