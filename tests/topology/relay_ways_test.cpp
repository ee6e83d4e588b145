#include "topology/relay_ways.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {

BOOST_AUTO_TEST_SUITE(relay_ways)

BOOST_AUTO_TEST_CASE(a_way_is_short_avoids_metered_relays_and_passes_nobody_who_cannot_relay) {
    // A ring: from a, z is two hops away through b, and three through c and d.
    std::vector<mapped_link> links{{"a", "b"}, {"z", "b"}, {"c", "a"}, {"c", "d"}, {"d", "z"}};
    for (mapped_link& one : links) one.is_mutual = true;
    auto first_to_z = [&](relay_kind of_b, relay_kind of_d) {
        auto all = first_relays("a", links, [&](std::string_view name) {
            return name == "b" ? of_b : name == "d" ? of_d : relay_kind::free;
        });
        BOOST_TEST((all["b"] == "b" && all["d"] == "c" && !all.contains("a")));
        return all["z"];
    };
    BOOST_TEST(first_to_z(relay_kind::free, relay_kind::free) == "b");
    BOOST_TEST(first_to_z(relay_kind::metered, relay_kind::free) == "c");
    BOOST_TEST(first_to_z(relay_kind::metered, relay_kind::metered) == "b");
    BOOST_TEST(first_to_z(relay_kind::none, relay_kind::metered) == "c");
    BOOST_TEST(first_to_z(relay_kind::none, relay_kind::none).empty());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
