#include "replica/detours/area_survey.hpp"

#include <xxhash.h>

#include <set>

namespace weft {
namespace {

std::size_t bucket_of(const std::string& area, std::size_t count) {
    return static_cast<std::size_t>(XXH3_64bits(area.data(), area.size()) % count);
}

// With one unequal area, the question and the answer are about equally long.
std::size_t bucket_count(const area_hashes& ours, survey_sides sides) {
    if (!sides.is_asker_full || !sides.is_peer_full) return 0;
    std::size_t out = 1;
    while (out * out < 2 * ours.size()) ++out;
    return out;
}

} // namespace

std::vector<std::uint64_t> area_buckets(const area_hashes& areas, std::size_t count) {
    std::vector<std::uint64_t> out(count);
    for (const auto& [name, hash] : areas) {
        if (count > 0 && hash != 0)
            out[bucket_of(name, count)] += XXH3_64bits_withSeed(name.data(), name.size(), hash);
    }
    return out;
}

survey_question question_about(const area_hashes& ours, survey_sides sides) {
    survey_question out{.buckets = area_buckets(ours, bucket_count(ours, sides))};
    if (sides.is_asker_full) return out;
    out.only.emplace();
    for (const auto& [name, hash] : ours) out.only->push_back(name);
    return out;
}

survey_answer answer_to(const survey_question& asked, const area_hashes& ours) {
    survey_answer out;
    if (asked.only) {
        for (const std::string& name : *asked.only) {
            if (const auto found = ours.find(name); found != ours.end())
                out.areas.push_back({name, found->second});
        }
        return out;
    }
    const std::vector<std::uint64_t> sums = area_buckets(ours, asked.buckets.size());
    auto differs = [&](std::size_t place) { return sums[place] != asked.buckets[place]; };
    for (std::size_t place = 0; place < sums.size(); ++place) {
        if (differs(place)) out.unequal.push_back(place);
    }
    for (const auto& [name, hash] : ours) {
        if (sums.empty() || differs(bucket_of(name, sums.size())))
            out.areas.push_back({name, hash});
    }
    return out;
}

// A full member holds an area also while it has nothing of it.
std::vector<surveyed_area> read_survey(const survey_answer& given, const area_hashes& ours,
                                       survey_sides sides) {
    area_hashes theirs;
    for (const area_standing& one : given.areas) theirs[one.area] = one.hash;
    const std::set<std::uint64_t> unequal(given.unequal.begin(), given.unequal.end());
    const std::size_t count = bucket_count(ours, sides);
    for (const auto& [name, hash] : ours) {
        const bool is_equal = count > 0 && !unequal.contains(bucket_of(name, count));
        if (sides.is_peer_full) theirs.try_emplace(name, is_equal ? hash : 0);
    }
    std::vector<surveyed_area> out;
    for (const auto& [name, hash] : theirs) {
        const auto own = ours.find(name);
        if (own != ours.end() || sides.is_asker_full)
            out.push_back({name, own != ours.end() ? own->second : 0, hash});
    }
    return out;
}

} // namespace weft
