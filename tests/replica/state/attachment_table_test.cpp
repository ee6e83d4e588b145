#include "include/weft/weft.hpp"
#include "replica/state/attachment_table.hpp"
#include "simulator/simulation.hpp"

#include <boost/test/unit_test.hpp>

#include <set>
#include <string>

namespace weft {

BOOST_AUTO_TEST_SUITE(attachment_references)

BOOST_AUTO_TEST_CASE(they_are_found_in_packed_keys) {
    sim::simulation world({});
    sim::host& a = world.add({.name = "a", .cache_bytes = 64U << 10U});
    a.start().value();
    std::set<std::string> hashes;
    auto reference = [&](char digit) {
        return std::string(attachment_reference_prefix) + *hashes.emplace(64, digit).first +
               ":1:a/b";
    };
    a->map("k1100a").put("photo", reference('1')).value();
    a->map("k1200a").put(reference('2'), 1).value();
    a->set<std::string>("k1300a").add(reference('3')).value();
    a->counter("k1400" + reference('4')).increment().value();
    const std::string edited = reference('5');
    auto text = a->text("k1500a"); // its runs are out of order, with a deleted one among them
    text.append("weft-typo" + edited.substr(7)).value();
    text.replace(5, 4, edited.substr(5, 2)).value();
    for (int number = 1'000; number < 2'500; ++number) {
        a->map("k" + std::to_string(number)).put("text", std::string(900, 'x')).value();
        if (number % 50 == 0) world.run_ms(1);
    }
    world.run_ms(2'000);
    a->map("k1600a").put("photo", reference('6')).value();

    const auto frozen = a->freeze();
    const keyspace& state = frozen->view().objects;
    BOOST_TEST((state.decoded("k1100a") != nullptr && state.decoded("k1500a") != nullptr));
    BOOST_TEST(all_referenced_hashes(state) == hashes);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
