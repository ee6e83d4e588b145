// What a program that has just opened a replica can wait for.
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

struct joining_laptop : sim::story {
    sim::host& office = add("office", {});
    sim::host& laptop = add("laptop", {});
    std::optional<result<void>> answer;

    joining_laptop() { laptop.options().join = {"sim:office"}; }
    std::function<void(result<void>)> keep_answer() {
        answer.reset();
        return [this](result<void> done) { answer = std::move(done); };
    }
    result<void> awaited() {
        wait_until([&] { return answer.has_value(); }, 60'000);
        return answer.value();
    }
};

BOOST_FIXTURE_TEST_SUITE(waits, joining_laptop)

BOOST_AUTO_TEST_CASE(a_wait_by_name_lasts_until_an_address_has_said_its_name) {
    sim::host& shop = add("shop", {"office"});
    for (sim::host* one : {&shop, &laptop}) {
        start(*one);
        (*one)->when_peer("office", peer_wait::until_it_gave_all, 300, keep_answer());
        const error why = awaited().error();
        BOOST_TEST((why.code == errc::timed_out));
        BOOST_TEST(why.detail.find("known: sim:office") != std::string::npos, why.detail);

        (*one)->when_peer("office", peer_wait::until_it_gave_all, 30'000, keep_answer());
        run_ms(1'000);
        BOOST_TEST(!answer.has_value());
        start(office);
        must(awaited());
        run_ms(10'000);
        (*one)->when_peer("nobody", peer_wait::until_it_gave_all, 30'000, keep_answer());
        BOOST_TEST((awaited().error().code == errc::not_found));
        must(one->stop());
        must(office.stop());
    }
}

BOOST_AUTO_TEST_CASE(the_first_state_is_awaited_until_it_is_here) {
    start(laptop);
    laptop->when_synced("", 300, keep_answer());
    const error why = awaited().error();
    BOOST_TEST((why.code == errc::timed_out));
    BOOST_TEST(why.detail.find("no peer has answered; sim:office") != std::string::npos,
               why.detail);
    laptop->when_synced("", 30'000, keep_answer());
    start(office);
    must(office->counter("n").increment());
    must(awaited());
    BOOST_TEST(must(laptop->counter("n").read()) == 1);
    office->when_synced("", 0, keep_answer());
    must(awaited());
}

BOOST_AUTO_TEST_CASE(a_close_ends_the_wait_for_the_first_state) {
    start(laptop);
    laptop->when_synced("", 30'000, keep_answer());
    run_ms(10);
    must(laptop.stop());
    BOOST_TEST((awaited().error().code == errc::closed));
}

BOOST_AUTO_TEST_CASE(a_member_that_is_synced_counts_for_a_majority) {
    start(office);
    start(laptop);
    while (must(laptop->status()).awaits_state) run_ms(1);
    cut("office", "laptop");
    must(office->transact([](transaction& t) {
        return t.counter("n").increment();
    })).when(ack_level::majority(), 1'000, keep_answer());
    BOOST_TEST(!awaited().has_value());
}

BOOST_AUTO_TEST_CASE(a_wait_for_an_address_follows_it_to_its_member) {
    for (peer_wait what : {peer_wait::until_it_gave_all, peer_wait::until_it_has_all}) {
        sim::host& fresh = add("new" + std::to_string(all().size()), {});
        fresh.options().join = {"sim:office"};
        start(fresh);
        must(fresh->counter("n").increment());
        fresh->when_peer("sim:office", what, 20'000, keep_answer());
        if (what == peer_wait::until_it_gave_all) start(office);
        must(awaited());
        must(fresh->area("site").counter("n").increment());
        const auto site = must(fresh->open_area("site"));
        site->when_peer("sim:office", what, 20'000, keep_answer());
        must(awaited());
    }
}

BOOST_AUTO_TEST_CASE(a_query_before_the_first_state_says_that_it_is_incomplete) {
    start(laptop);
    auto seals = laptop->collection<seal>("seal:");
    must(seals.put("seal:1", {"Olga", "lead"}));
    result_gaps gaps;
    BOOST_TEST(must(seals.find(&gaps)).size() == 1U);
    run_ms(10);
    BOOST_TEST((!gaps.is_complete && !sim::reported(laptop, "collection.incomplete")));
    BOOST_TEST(must(seals.find()).size() == 1U);
    run_ms(10);
    BOOST_TEST(sim::reported(laptop, "collection.incomplete", "wait_until_synced"));
}

BOOST_AUTO_TEST_CASE(a_loop_that_cannot_wait_refuses_a_level_for_every_write) {
    office.options().ack = ack_level::disk();
    BOOST_TEST(office.start().error().detail.find("writers_can_wait") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
