#pragma once
#include "replica/state/catalogue.hpp"
#include "replica/state/keyspace.hpp"

#include <string>

// What the holders of an area tell each other of expiry. A report is a register under `expiry_reports_key`.
// So it is durable, reaches every holder over any plan of links, and arrives only after all earlier changes
// of its member. docs/internals/formats.md, "Reserved keys".
namespace weft {

struct holder_report {
    // The member promises to treat every moment up to this one as expired, whatever its clock says later.
    std::int64_t upto_ms = 0;
    // It has hidden the keys whose moments were written by these operations.
    version_vector hidden;
    // Of a lone holder whose clock has jumped: the time before the jump. Else 0.
    std::int64_t before_jump_ms = 0;

    bool operator==(const holder_report&) const = default;
};

// An empty report if that member has made none.
[[nodiscard]] holder_report report_of(const keyspace& state, const std::string& member);
[[nodiscard]] catalogue_write write_of(const std::string& member, const holder_report& what);

// What a member knows of its own clock. Areas are told it by the common one.
struct clock_standing {
    bool is_confirmed = false; // most linked members have the same time
    // The clock has run evenly since then, this far from the monotonic one; see `is_steady`.
    instant since;
    std::int64_t skew_ms = 0;
    bool is_steady = false;  // for limits::expired_kept_ms
    bool has_jumped = false; // while this process ran, and not only at its start

    bool operator==(const clock_standing&) const = default;
};

// What the expired objects of an area wait for.
struct expiry_outlook {
    std::string why; // for people, with the remedy; empty if nothing keeps them long
    std::int64_t check_at_ms =
        0;                    // nothing is to be done before this, unless changes or members change
    bool needs_link = false;  // a new link may help
    bool keeps_moved = false; // documents, because a device may write here

    bool operator==(const expiry_outlook&) const = default;
};

} // namespace weft
