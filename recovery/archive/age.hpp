#pragma once
#include <cstdint>
#include <vector>

namespace weft {

// How old data is. The clock of one machine alone does not decide that, for it may be years ahead after a
// battery failed. So the times that stand in the data count, too: `times`, in any order, in Unix
// milliseconds.
//
// `clock_ms`, or the newest of `times` if the clock is further ahead of it than earlier pauses explain.
[[nodiscard]] std::uint64_t believed_now(std::vector<std::uint64_t> times, std::uint64_t clock_ms);

// The time before which data is older than `keep_ms`. A pause in `times` that exceeds `keep_ms` by half a
// year is taken for a clock's mistake and is not counted, unless such pauses are usual.
[[nodiscard]] std::uint64_t kept_since(std::vector<std::uint64_t> times, std::uint64_t now_ms,
                                       std::uint64_t keep_ms);

// Whether a mark is of the first minute of an archive that was begun at `made_ms`, or older.
[[nodiscard]] constexpr bool is_among_first_marks(std::uint64_t mark_ms, std::uint64_t made_ms) {
    return mark_ms <= made_ms + 60'000;
}

} // namespace weft
