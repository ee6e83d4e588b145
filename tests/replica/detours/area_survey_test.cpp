#include "base/random.hpp"
#include "replica/detours/area_survey.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {

BOOST_AUTO_TEST_SUITE(area_surveys)

BOOST_AUTO_TEST_CASE(a_survey_gives_both_hashes_of_each_area_that_both_hold) {
    random_generator random(seeds::unit);
    for (int round = 0; round < 400; ++round) {
        const survey_sides sides{round % 2 == 0, round % 4 < 2};
        area_hashes ours;
        area_hashes theirs;
        std::vector<surveyed_area> right;
        for (std::int64_t at = random.between(100, 160); at < 160; ++at) {
            const std::string name = "site:" + std::to_string(at);
            const std::uint64_t here = random.chance(0.9) ? random.next() | 2U : 0;
            const std::uint64_t there = random.chance(0.8) ? here : 6 * random.below(2);
            if (here != 0) ours[name] = here;
            if (there != 0) theirs[name] = there;
            if ((here != 0 || sides.is_asker_full) && (there != 0 || sides.is_peer_full) &&
                (here | there) != 0)
                right.push_back({name, here, there});
        }
        const auto asked =
            decode_detour_frame(encode_detour_frame({1, question_about(ours, sides)}));
        const auto given = decode_detour_frame(encode_detour_frame(
            {1, answer_to(std::get<survey_question>(asked.value().what), theirs)}));
        const auto& said = std::get<survey_answer>(given.value().what);
        BOOST_TEST((read_survey(said, ours, sides) == right));
        for (const area_standing& one : said.areas)
            BOOST_TEST((sides.is_asker_full || ours.contains(one.area)));
    }
}

BOOST_AUTO_TEST_CASE(one_unequal_area_among_ten_thousand_costs_under_three_kilobytes) {
    area_hashes ours;
    for (std::uint64_t at = 0; at < 10'000; ++at) ours["site:" + std::to_string(at)] = 4 * at + 2;
    area_hashes theirs = ours;
    ++theirs["site:7"];
    const survey_question asked = question_about(ours, {true, true});
    BOOST_TEST(encode_detour_frame({1, asked}).size() +
                   encode_detour_frame({1, answer_to(asked, theirs)}).size() <
               3'000U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
