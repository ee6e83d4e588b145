#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/member_story.hpp"

// Partial members in the list of members, and the links that they get.
namespace weft::sim {
namespace {

member_status listed_as(host& at, const std::string& name) {
    cluster_status now = *at->cluster();
    auto found = std::find_if(now.members.begin(), now.members.end(),
                              [&](const member_status& m) { return m.name == name; });
    BOOST_REQUIRE(found != now.members.end());
    return *found;
}

// These full members, and the partial ones p, q and r.
void join_with_partial(member_story& s, const std::vector<std::string>& full) {
    for (const std::string& name : full) s.join(name, name == full.front() ? "" : full.front());
    for (const char* name : {"p", "q", "r"}) s.join_partial(name, full.front());
    s.wait_until([&] { return s.lists_all(full.size() + 3); }, 20'000);
    s.run_ms(30'000);
}

} // namespace

BOOST_AUTO_TEST_CASE(a_mesh_of_one_full_member_and_partial_ones_is_a_star) {
    member_story s;
    join_with_partial(s, {"a"});
    BOOST_TEST(s.linked(s.at("a")) == "p q r");
    BOOST_TEST(s.linked(s.at("q")) == "a");
    member_status p = listed_as(s.at("q"), "p");
    BOOST_TEST((p.partial && p.observer && !p.relays && p.state == member_state::relayed));
    BOOST_TEST(p.depends_on == "a");
    BOOST_TEST(!listed_as(s.at("q"), "a").partial);
    BOOST_REQUIRE(s.at("p")->counter("n").increment());
    s.wait_until([&] { return *s.at("r")->counter("n").read() == 1; }, 200);

    s.at("a").kill(false);
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("q")) == "", "partial members make no mesh of their own");
    s.start(s.at("a"));
    s.wait_until([&] { return s.linked(s.at("a")) == "p q r"; }, 20'000);
}

BOOST_AUTO_TEST_CASE(a_partial_member_hears_that_other_partial_members_have_its_change) {
    for (const std::vector<std::string>& full : {std::vector<std::string>{"a"}, {"a", "b"}}) {
        member_story s;
        join_with_partial(s, full);
        BOOST_TEST(s.follows({}));
        auto made = s.at("p")->transact([](transaction& t) { (void)t.counter("n").increment(); });
        std::optional<result<void>> answer;
        made->when(ack_level::replicated(static_cast<std::uint32_t>(full.size()) + 3), 20'000,
                   [&](result<void> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); }, 1'000);
        BOOST_TEST(answer->has_value());
    }
}

BOOST_AUTO_TEST_CASE(when_the_hub_dies_partial_members_go_to_a_full_one) {
    member_story s;
    join_with_partial(s, {"a", "b"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "a"});
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("p")) == "a");
    s.at("a").kill(false);
    BOOST_REQUIRE(s.at("p")->counter("n").increment());
    s.wait_until([&] { return *s.at("q")->counter("n").read() == 1; }, 2'000);
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("p")) == "b");
}

BOOST_AUTO_TEST_CASE(an_operator_makes_no_partial_member_a_hub_a_voter_or_a_full_one) {
    member_story s;
    join_with_partial(s, {"a"});
    auto is_refused = [](const result<commit>& done) {
        return !done && done.error().code == errc::invalid_argument;
    };
    BOOST_TEST(is_refused(s.at("a")->set_topology({.kind = plan_kind::star, .hub = "p"})));
    BOOST_TEST(is_refused(s.at("a")->set_member("p", {.observer = false})));
    BOOST_TEST(is_refused(s.at("a")->set_member("p", {.partial = false})));
    BOOST_TEST(is_refused(s.at("a")->set_member("a", {.partial = true})));
    BOOST_REQUIRE(s.at("a")->set_member("p", {.reset = true}));
    BOOST_TEST(listed_as(s.at("a"), "p").partial);
}

BOOST_AUTO_TEST_CASE(a_list_of_full_members_says_nothing_about_partial_ones) {
    member_story s;
    s.join_all({"a", "b"});
    driver_of(*s.at("a")).with_core([](core& c) {
        for (const listed_member& one : c.links.membership.listed().members)
            BOOST_TEST((!one.stated.partial && !one.stated.observer));
    });
}

} // namespace weft::sim
