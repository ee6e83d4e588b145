#include "tests/replica/engine.hpp"

// What a replica states of itself in the list of members, and from when on.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(member_registration_test)

BOOST_AUTO_TEST_CASE(a_replica_enters_itself_once_somebody_joins_it) {
    engine a({.name = "a", .region = "eu", .priority = 7});
    a.has_url();
    const catalogue& list = a.decisions.links.membership.listed();
    a.happens(woken{});
    BOOST_TEST(!list.exists);
    hello_message hello = hello_of("b", replica_id{20});
    hello.joins = true;
    a.opens(wire, hello);
    a.happens(woken{});
    const listed_member* own = list.find("a");
    BOOST_REQUIRE(own != nullptr);
    BOOST_TEST(own->what.url == "test:a");
    BOOST_TEST(own->what.region == "eu");
    BOOST_TEST(own->priority == 7U);
    BOOST_TEST(list.id != 0U);
}

BOOST_AUTO_TEST_CASE(an_entry_is_written_again_only_when_it_changes) {
    engine a;
    a.opens(wire, hello_of("b", replica_id{20}));
    a.lists_member("b");
    for (std::size_t appends : {1U, 0U}) {
        a.decisions.common->member_registration.is_served_at("http://a.test:7400");
        BOOST_TEST(a.decisions.wants_step());
        a.happens(woken{});
        BOOST_TEST(a.count<append_log>() == appends);
        BOOST_TEST(a.decisions.links.membership.listed().find("a")->http == "http://a.test:7400");
    }
}

// Its directory may be a copy of one that runs.
BOOST_AUTO_TEST_CASE(a_replica_that_wrote_before_its_start_writes_by_itself_only_after_a_while) {
    core again(engine_options({.name = "a", .peers = {"test:b"}}), 1);
    shared_bytes run = run_of(replica_id{10});
    BOOST_REQUIRE(again.data.history.replay(run, wall_ms));
    engine a(again);
    again.start({replica_id{10}}, {}, a.now);
    BOOST_TEST((again.common->member_registration.writes_from() == instant::never()),
               "it has no link");
    hello_message hello = hello_of("b", replica_id{20});
    hello.applied = {{replica_id{10}, 1, hash_of(run.view)}};
    a.opens(wire, hello, peer_id{0});
    instant from = again.common->member_registration.writes_from();
    BOOST_TEST((from > a.now.after_ms(limits::backoff_ms_max) && from != instant::never()));
    (void)a.writes();
    BOOST_TEST((again.common->member_registration.writes_from() <= a.now),
               "a caller has written anyway");
}

BOOST_AUTO_TEST_CASE(who_joins_writes_no_list_before_it_has_reached_its_cluster) {
    engine a({.name = "a", .join = {"test:b"}});
    auto done = a.transacts([&](transaction&) {
        return a.decisions.common->member_registration.write_catalogue(writes_of(plan_shape{}));
    });
    BOOST_REQUIRE(!done);
    BOOST_TEST((done.error().code == errc::outdated));
    BOOST_TEST(!a.decisions.links.membership.listed().exists);
    a.opens(wire, hello_of("b", replica_id{20}), peer_id{0});
    BOOST_TEST(a.decisions.common->member_registration.check_joined().has_value());
}

BOOST_AUTO_TEST_CASE(no_list_and_no_election_begins_while_a_configured_peer_has_never_answered) {
    engine a({.name = "a", .peers = {"test:b"}, .new_cluster = true});
    auto& common = *a.decisions.common;
    const auto begin_list = [&] {
        return a.transacts([&](transaction&) {
            return common.member_registration.write_catalogue(writes_of(plan_shape{}));
        });
    };
    const auto refused = begin_list();
    BOOST_REQUIRE(!refused);
    BOOST_TEST((refused.error().code == errc::unreachable));
    BOOST_TEST(refused.error().detail.find("test:b has never answered") != std::string::npos);
    BOOST_TEST(!common.election_state.check_may_bootstrap().has_value());

    a.opens(wire, hello_of("b", replica_id{20}), peer_id{0});
    BOOST_TEST(common.election_state.check_may_bootstrap().has_value());
    BOOST_TEST(begin_list().has_value());
}

BOOST_AUTO_TEST_SUITE_END()
