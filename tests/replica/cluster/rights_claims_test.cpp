#include "tests/replica/engine.hpp"

// When a claim of rights takes effect.
using namespace weft;
using namespace weft::tests;

namespace {

// Replica 10 does not spend the rights of its earlier id 9. It is linked with the only other member, 'b'.
struct claiming_engine : engine {
    static constexpr replica_id earlier{9};

    claiming_engine()
        : engine(std::make_unique<core>(engine_options({.name = "a", .peers = {"test:b"}}), 1)) {
        decisions.start({.id = replica_id{10}, .earlier = {{earlier}, 1}}, {}, now);
        opens(wire, hello_of("b", replica_id{20}), peer_id{0});
    }
    void claims(std::vector<std::string> gone = {}) {
        decisions.links.claims.claim(std::move(gone), now.after_ms(1'000),
                                     [](const result<void>&) {});
        happens(woken{});
    }
    void peer_confirms() {
        ack_message has_it;
        has_it.applied = has_it.durable = {{replica_id{10}, 1}};
        happens(received{wire, has_it, 100});
    }
    [[nodiscard]] bool answered(std::optional<errc> failure = {}) const {
        auto all = effects<answer>();
        if (all.size() != 1) return false;
        return all[0].outcome ? !failure : all[0].outcome.error().code == failure;
    }
    [[nodiscard]] bool spends_earlier() const {
        return decisions.data.ids.rights().spends(earlier);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(rights_claims_test)

BOOST_AUTO_TEST_CASE(a_claim_takes_effect_once_every_member_has_read_it_on_a_new_link) {
    claiming_engine a;
    a.claims();
    BOOST_TEST(a.count<close_link>() == 1U);
    a.happens(link_up{wire, {}, "test:b"});
    BOOST_TEST((a.sent<hello_message>().at(0).claims == std::vector{claiming_engine::earlier}));
    a.happens(received{wire, hello_of("b", replica_id{20}), 100});
    BOOST_TEST(!a.spends_earlier());
    a.happens(received{wire, interest_message{}, 100});
    BOOST_TEST(!a.spends_earlier(), "without a list, 'b' must first have a change of the claimer");
    a.peer_confirms();
    BOOST_TEST(a.answered());
    BOOST_TEST(a.spends_earlier());
    BOOST_TEST(!a.decisions.links.claims.in_progress());
}

BOOST_AUTO_TEST_CASE(a_claim_does_not_take_what_another_member_spends) {
    claiming_engine a;
    a.claims();
    hello_message hello = hello_of("b", replica_id{20});
    hello.rights = {claiming_engine::earlier};
    a.opens(wire, hello);
    a.peer_confirms();
    BOOST_TEST(!a.decisions.links.claims.in_progress());
    BOOST_TEST(!a.spends_earlier());
}

BOOST_AUTO_TEST_CASE(a_claim_waits_for_a_silent_member_until_its_deadline_and_admits_no_second) {
    claiming_engine a;
    a.claims();
    a.claims();
    BOOST_TEST(a.answered(errc::over_limit));
    a.passes(a.decisions.links.claims.due().ms_since(a.now) - 1);
    BOOST_TEST(a.decisions.links.claims.in_progress());
    a.passes(1);
    BOOST_TEST(a.answered(errc::timed_out));
    BOOST_TEST(!a.spends_earlier());
}

BOOST_AUTO_TEST_CASE(only_a_known_member_without_a_link_can_be_called_gone) {
    claiming_engine a;
    a.claims({"b"});
    BOOST_TEST(a.answered(errc::invalid_argument));
    a.claims({"nobody"});
    BOOST_TEST(a.answered(errc::not_found));
    a.happens(link_down{wire, {errc::link_lost, ""}});
    a.claims({"b"});
    BOOST_TEST(a.answered());
    BOOST_TEST(a.spends_earlier());
}

BOOST_AUTO_TEST_SUITE_END()
