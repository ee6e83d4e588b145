#pragma once
#include "base/env.hpp"
#include "recovery/archive/archive_reader.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace weft {

// The moment that a user asks for, as it was typed.
struct wanted_moment {
    // "latest"; a time (clock/time_text.hpp); the name of a backup; or a version vector, as text.
    std::string at = "latest";
    // Instead: just before the change with this operation, "00c0ffee00c0ffee:42".
    std::string before = {};

    // Whether the newest moment is wanted.
    [[nodiscard]] bool is_latest() const { return before.empty() && at == "latest"; }
};

// Nothing if the text is no version vector. The braces around the entries may be left out.
[[nodiscard]] std::optional<version_vector> parse_vector(std::string_view text);
// Reads the id of an operation, such as "00c0ffee00c0ffee:42". Nothing if the text is none.
[[nodiscard]] std::optional<dot> parse_dot(std::string_view text);
// The error for a text that parse_dot refuses.
[[nodiscard]] error not_a_change(const std::string& text);

// `wall_ms` if it can be restored, or else the first time within its second that can. not_found if nothing
// was archived then, or no run leads there; the error lists the times that can be restored.
[[nodiscard]] result<std::uint64_t> listed_time(archive_reader& in, std::uint64_t wall_ms);

// Finds the moment that a user asks for.
//
//   not_found   names what is missing       invalid_argument   says how a moment is written
[[nodiscard]] result<moment> find_moment(archive_reader& in, const wanted_moment& wanted,
                                         std::uint64_t now_ms);

// Reports progress: `done` of `all` units are finished, and `what` names the unit.
using progress_function =
    std::function<void(std::string_view what, std::uint64_t done, std::uint64_t all)>;

// The state of a moment, and how it was built.
struct rebuilt_state {
    state_image image;
    std::string from; // the backup that was loaded first; empty if none was
    std::uint64_t state_bytes = 0;
    std::uint64_t changes = 0;   // that were applied to it
    bool compared = false;       // a member had the same digest, on the way or at the end
    std::uint64_t unchecked = 0; // changes applied after the last comparison
    std::uint64_t state_ms = 0;  // the newest stamp in the state that it began with
    // Applied runs that are parts of changes in several areas, by their first operations.
    struct part {
        joint_part of;
        std::uint64_t stamp_ms = 0;
    };
    std::map<dot, part> joint_parts;
};

// Builds the state of a moment from the archive, and compares its digest with what members had.
//
//   wanted      only these keys; then no digest is compared
//   pages       for a state that is larger than memory
//   errors      not_found: what is missing. log_damaged: an object of the repository, or the digest.
//               dot_reused: the moment has two branches of a fork
[[nodiscard]] result<rebuilt_state> rebuild(archive_reader& from, const moment& when, bool latest,
                                            const key_filter& wanted = {},
                                            const progress_function& progress = {},
                                            const paging& pages = {});

} // namespace weft
