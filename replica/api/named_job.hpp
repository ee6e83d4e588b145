#pragma once
#include "replica/api/replica.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace weft {

// What the cluster remembers of a job that runs once, on the primary, whichever members ask for it. The name
// distinguishes one execution from the next: "nightly-2026-12-24".
struct named_job {
    std::string member;         // the primary that began it last
    std::uint64_t token = 0;    // the fencing token of that primary
    std::string run;            // drawn anew by each process that begins it
    std::uint32_t tries = 0;    // how often it was begun
    std::uint64_t begun_ms = 0; // Unix milliseconds, as is `ended_ms`
    std::uint64_t ended_ms = 0; // 0: it runs, or was interrupted
    std::int32_t status = 0;    // with which it ended

    bool operator==(const named_job&) const = default;
};

// How long the name of a job is remembered.
inline constexpr std::uint64_t job_name_ms_max = 7 * 86'400'000ULL;
// How many names are remembered; the newest stay.
inline constexpr std::size_t job_names_max = 10'000;

// The record of that job; nothing if the name is not remembered.
[[nodiscard]] result<std::optional<named_job>> find_named_job(const replica& at,
                                                              const std::string& name);
// Replicates the job's record, and removes outdated names. The next primary knows the record once
// replica::confirm_primary has succeeded. invalid_argument unless the name is UTF-8 of 1 to
// limits::field_bytes_max bytes.
result<commit> note_named_job(replica& at, const std::string& name, const named_job& what);

} // namespace weft
