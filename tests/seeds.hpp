#pragma once
#include <array>
#include <cstddef>
#include <cstdint>

// The one table of seeds. A seed that found a bug gets a named line here that says what it found.
namespace weft::seeds {

inline constexpr std::uint64_t unit = 20'260'101; // for a test that needs some random bytes
inline constexpr std::uint64_t bench = 42;

// The simulator's worlds in CI: 1, 2, 3 …
inline constexpr auto ci = [] {
    std::array<std::uint64_t, 40> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = i + 1;
    return all;
}();

// Those in which the plan of links changes.
inline constexpr auto plans = [] {
    std::array<std::uint64_t, 20> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = i + 1;
    return out;
}();

// Those on a sparse network.
inline constexpr std::array<std::uint64_t, 14> sparse{1, 2, 3,  4,  5,  6,  7,
                                                      8, 9, 10, 11, 12, 16, 30};

// Those with calls through dying relays.
inline constexpr std::array<std::uint64_t, 6> relays{2, 3, 5, 6, 24, 33};

// Those under rules for conflicts.
inline constexpr auto conflicts = [] {
    std::array<std::uint64_t, 20> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = 5'001 + i;
    return all;
}();

// The simulator's seeds that found something, as worlds were drawn then, and what.
struct regression {
    std::uint64_t seed;
    const char* found;
};
inline constexpr std::array regressions{
    regression{166, "an acknowledgement at level disk that counted other replicas' disks"},
    regression{247, "a disk that failed at a snapshot's end, taken for a damaged snapshot"},
    regression{382,
               "a slow disk, on which an identity took longer to write than worlds allowed for"},
    regression{428, "runs that were held back for ever for causes that nobody has any more"},
    regression{499, "a floor that rose through a state transfer, and peers that were not told"},
    regression{1226,
               "a claim of rights that took another member's for those of an id that nobody knows"},
    regression{1488, "a damaged end of the log that the refusal to open did not name"},
    regression{1918,
               "a run held back, dropped with its first link though a second had brought it too"},
    regression{2000, "a check that met the end of a link whose silence nobody had noticed yet"},
    regression{2376, "Hellos of a dead process that were taken for a second live one"},
    regression{2507, "a floor that rose between a Hello and its answer"},
    regression{2675, "a snapshot that took the place of one that a peer was fetching"},
    regression{4669, "a run of a log that was put back, which only who was down had, as a state"},
    regression{7'301'012,
               "a conflict that only stamps far ahead date, kept out of the trail as too old"},
    regression{15'001'398,
               "a checker that looked for changes under ids that a reset had made void"},
    regression{15'013'669, "a world whose heavy load could not pass its narrow window in time"},
    regression{17'000'777,
               "a repair without an identity, after which id 0 was taken for an earlier one"},
    regression{1'543'785'552,
               "a disk of the simulator's that put back what it held before a bit flipped"},
    regression{2'540'907'969, "a world whose slow disk had to sync a segment for each large value"},
};

// The same of worlds with areas.
inline constexpr std::array area_regressions{
    regression{5, "a start that did not read where parts are, so a release left a name there"},
    regression{8, "a release that kept the loop busy while it waited"},
    regression{16, "a remove in an area that was not here yet, answered with `outdated`"},
    regression{29, "an office that areas did not count, because it had been first to dial"},
    regression{40, "half of a change that a gateway passed on without knowing all its parts"},
    regression{207, "two changes with common parts in one record, and one part that outlived it"},
    regression{314, "holders of an idle area that kept each other from closing it"},
    regression{510, "a snapshot that was written into the directory of a released area"},
    regression{513, "a disk that failed while the area of a part was opened"},
    regression{859, "half of a change whose origin did not know that a gateway held both areas"},
    regression{1548, "a broken state transfer that kept its area open for ever"},
    regression{1913, "a common part that was logged while the other part found no space"},
};

// And of those in which one disk is lost.
inline constexpr std::array lost_disk_regressions{
    regression{361, "an office that waited for ever for an area which a lost member had offered"},
    regression{659, "a run held back, dropped with its second link though the first was there"},
};

} // namespace weft::seeds
