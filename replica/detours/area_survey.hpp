#pragma once
#include "replica/detours/detour_frame.hpp"

#include <map>
#include <string>
#include <vector>

// How two members without a link find out which of their areas differ. Linked members offer each other their
// areas instead. These functions are pure.
namespace weft {

using area_hashes = std::map<std::string, std::uint64_t>; // as in area_standing

// The sums of the areas in each of `count` buckets. An empty area adds nothing.
[[nodiscard]] std::vector<std::uint64_t> area_buckets(const area_hashes& areas, std::size_t count);

struct survey_sides {
    bool is_asker_full = false;
    bool is_peer_full = false;
};
// A partial asker passes only the areas that the peer is known to hold, because the question names them.
[[nodiscard]] survey_question question_about(const area_hashes& ours, survey_sides sides);
[[nodiscard]] survey_answer answer_to(const survey_question& asked, const area_hashes& ours);

struct surveyed_area {
    std::string name;
    std::uint64_t ours = 0;
    std::uint64_t theirs = 0;

    [[nodiscard]] bool is_equal() const { return ours == theirs && ours != unknown_area_hash; }
    bool operator==(const surveyed_area&) const = default;
};
// All areas that both hold, by name. `ours` and `sides` are those of the question.
[[nodiscard]] std::vector<surveyed_area> read_survey(const survey_answer& given,
                                                     const area_hashes& ours, survey_sides sides);

} // namespace weft
