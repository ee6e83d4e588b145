// Members that are reached at several addresses.
#include "tests/sim/member_story.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

// `a` can link with `b` only by dialing it. `c` tells it the addresses.
struct address_story : member_story {
    address_story() {
        join_all({"a", "c"});
        host& foreign = add("foreign", {});
        foreign.options().cluster = "other";
        start(foreign);
        network().set_reach("b", "a", sim_reach::refused);
        network().set_reach("a", "silent", sim_reach::silent);
        network().set_reach("c", "silent", sim_reach::silent);
    }
    host& a() { return *all()[0]; }
    host& start_b(const std::vector<std::string>& urls) {
        host& b = all().size() > 3 ? *all()[3] : add("b", {});
        if (b.up()) b.kill(false);
        b.options().listen = {"sim:lan", "sim:radio"};
        b.options().join = {"sim:c"};
        b.options().advertise = urls.front();
        b.options().advertise_also.assign(urls.begin() + 1, urls.end());
        start(b);
        return b;
    }
    std::vector<std::string> listed_urls() {
        const cluster_status now = a()->cluster().value();
        if (now.members.size() < 3) return {};
        std::vector<std::string> out = now.members[1].other_urls;
        out.insert(out.begin(), now.members[1].url);
        return out;
    }
    bool is_linked() { return linked(a()) == "b c"; }
};

BOOST_AUTO_TEST_SUITE(several_addresses)

// The model: there is a link exactly if one address works, and it goes to the first one that does.
BOOST_AUTO_TEST_CASE(any_list_of_addresses_leads_to_the_member_if_one_of_them_does) {
    random_generator random(seeds::unit);
    for (int round = 0; round < 60; ++round) {
        std::vector<std::string> left{"sim:lan", "sim:radio", "sim:nobody", "sim:silent",
                                      "sim:a",   "sim:c",     "sim:foreign"};
        std::vector<std::string> urls;
        std::string names;
        for (const std::uint64_t count = 2 + random.below(6); urls.size() < count;) {
            const auto drawn =
                left.begin() + static_cast<std::ptrdiff_t>(random.below(left.size()));
            names += urls.emplace_back(*drawn) + " ";
            left.erase(drawn);
        }
        const auto good = std::ranges::find_if(
            urls, [](const std::string& url) { return url == "sim:lan" || url == "sim:radio"; });
        BOOST_TEST_CONTEXT(names) {
            address_story s;
            s.start_b(urls);
            s.wait_until([&] { return s.listed_urls() == urls; });
            (void)s.run_until([&] { return s.is_linked(); }, 20'000);
            BOOST_TEST(s.is_linked() == (good != urls.end()));
            BOOST_TEST(!reported(s.a(), "session.closed", "c ("));
            if (good == urls.end()) {
                BOOST_TEST(!peer_of(s.a(), "b").error.empty());
                continue;
            }
            BOOST_TEST(peer_of(s.a(), "b").url == *good);
            BOOST_TEST(!reported(s.a(), "peer.unreachable"));
            s.network().cut("a", "b");
            s.run_ms(3'000);
            BOOST_TEST(s.is_linked());
        }
    }
}

BOOST_FIXTURE_TEST_CASE(a_silent_address_delays_the_next_one_only_a_little, address_story) {
    start_b({"sim:silent", "sim:radio"});
    wait_until([&] { return is_linked(); });
    network().cut("a", "b");
    wait_until([&] { return !is_linked(); });
    wait_until([&] { return is_linked(); }, 1'000);
}

BOOST_FIXTURE_TEST_CASE(a_member_is_unreachable_when_all_fail_and_each_says_why, address_story) {
    start_b({"sim:c", "sim:nobody", "sim:silent"});
    for (const char* words :
         {"sim:nobody: nobody listens", "sim:silent: no answer", "sim:c: it leads to 'c'"})
        wait_until([&] { return reported(a(), "peer.unreachable", words); });
}

BOOST_FIXTURE_TEST_CASE(the_list_follows_the_options_and_an_operators_url_overrides_all,
                        address_story) {
    using urls = std::vector<std::string>;
    for (const urls& stated : {urls{"sim:lan", "sim:radio"}, urls{"sim:lan"},
                               urls{"sim:lan", "sim:nobody"}, urls{"sim:nobody", "sim:radio"}}) {
        start_b(stated);
        wait_until([&] { return listed_urls() == stated && is_linked(); }, 60'000);
    }
    BOOST_REQUIRE(a()->set_member("b", {.url = "sim:silent"}));
    run_ms(1'000);
    network().cut("a", "b");
    run_ms(20'000);
    BOOST_TEST((listed_urls() == urls{"sim:silent"} && !is_linked()));
    BOOST_REQUIRE(a()->set_member("b", {.reset = true}));
    wait_until([&] { return is_linked(); });
}

BOOST_FIXTURE_TEST_CASE(a_peers_url_that_the_member_does_not_state_stays_the_only_one,
                        address_story) {
    host& b = start_b({"sim:lan", "sim:radio"});
    b.kill(false);
    b.options().listen.emplace_back("sim:tunnel");
    start(b);
    a().kill(false);
    a().options().peers = {"sim:tunnel"};
    start(a());
    run_ms(30'000);
    BOOST_TEST((is_linked() && listed_urls().size() == 2));
    b.kill(false);
    b.options().listen.pop_back();
    start(b);
    run_ms(30'000);
    BOOST_TEST(!is_linked());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
