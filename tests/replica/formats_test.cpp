#include "tests/replica/engine.hpp"

// Which members are known, and which format level each reads.
namespace weft::tests {
namespace {

using names = std::vector<std::string>;

hello_message modern(const std::string& name, replica_id id,
                     std::vector<member_format> others = {}) {
    hello_message hello = hello_of(name, id);
    hello.formats = std::move(others);
    hello.formats.push_back({name, format_level, 1});
    return hello;
}

void greets(engine& here, hello_message hello) {
    here.happens(link_up{wire, {}, "test:" + hello.name});
    here.happens(received{wire, std::move(hello), 100});
}

names below(const engine& here) { return here.decisions.basics.formats.known_below(format_level); }

} // namespace

BOOST_AUTO_TEST_SUITE(formats)

BOOST_AUTO_TEST_CASE(a_peer_that_states_no_level_or_an_old_one_is_refused) {
    const std::vector<std::vector<member_format>> statements{
        {},
        {{"other", format_level, 1}},
        {{"old", peer_level_min - 1, 1}},
        {{"old", member_formats::uncounted, 3}}};
    for (const std::vector<member_format>& stated : statements) {
        engine a;
        hello_message hello = hello_of("old", replica_id{20});
        hello.formats = stated;
        greets(a, hello);
        BOOST_REQUIRE(a.count<close_link>() == 1U);
        const notice_message notice = a.sent<notice_message>().back();
        BOOST_TEST((notice.code == errc::incompatible));
        BOOST_TEST(notice.detail.starts_with("'old' runs a release"), notice.detail);
        BOOST_TEST(a.decisions.basics.formats.counted() == names{});
    }
}

BOOST_AUTO_TEST_CASE(an_upgraded_member_corrects_the_level_that_others_have_stored) {
    engine a;
    greets(a, modern("relay", replica_id{30}, {{"old", peer_level_min - 1, 4}}));
    BOOST_TEST(below(a) == names{"old"});
    member_formats upgraded;
    upgraded.start("old", {});
    BOOST_TEST(upgraded.learn(a.decisions.basics.formats.stated()));
    heartbeat_message corrected;
    corrected.formats = upgraded.stated();
    a.happens(received{wire, corrected, 100});
    BOOST_TEST(below(a) == names{});
}

BOOST_AUTO_TEST_CASE(members_behind_a_relay_are_known_and_news_goes_on) {
    engine a;
    greets(a, modern("relay", replica_id{20}, {{"far", 1, 1}}));
    BOOST_TEST(below(a) == names{"far"});
    (void)a.sent<heartbeat_message>();
    heartbeat_message news;
    news.formats = {{"far", format_level, 2}, {"farther", 1, 1}};
    a.happens(received{wire, news, 100});
    BOOST_TEST(below(a) == names{"farther"});
    BOOST_TEST(a.count<persist_identity>() == 1U, "it survives a restart");
    a.now =
        a.now.after_ms(100); // news that comes soon after other news goes on with what follows it
    a.happens(woken{});
    BOOST_REQUIRE(!a.sent<heartbeat_message>().empty());
    std::vector<member_format> told = a.sent<heartbeat_message>().front().formats;
    for (const member_format& one : news.formats)
        BOOST_TEST((std::find(told.begin(), told.end(), one) != told.end()));
    a.happens(received{wire, news, 100});
    BOOST_TEST(a.count<persist_identity>() == 0U, "the same again is no news");
    a.now = a.now.after_ms(limits::heartbeat_ms);
    a.happens(woken{});
    BOOST_REQUIRE(!a.sent<heartbeat_message>().empty());
    BOOST_TEST(a.sent<heartbeat_message>().front().formats.empty());
}

BOOST_AUTO_TEST_CASE(whoever_wrote_here_is_a_member_under_the_name_of_its_newest_incarnation) {
    member_formats all;
    all.know(replica_id{2}, {"bergen", "", replica_id{1}}); // in any order
    all.know(replica_id{1}, {"oslo", "", {}});
    all.know(replica_id{3}, {"paris", "", {}});
    all.know(replica_id{4}, {"paris", "", replica_id{3}});
    all.know(replica_id{4}, {"paris", "", replica_id{3}});
    all.start("a", {});
    BOOST_TEST(all.counted() == (names{"bergen", "paris"}));
    BOOST_TEST(all.known_below(format_level) == names{}, "nothing is stated of them");
}

BOOST_AUTO_TEST_CASE(replicas_agree_on_statements_whatever_the_order_in_which_they_learn_them) {
    std::vector<member_format> one{{"x", 2, 3}, {"y", 2, 1}, {"z", 1, 4}};
    std::vector<member_format> other{{"x", 1, 2}, {"y", 1, 1}, {"z", 2, 5}};
    member_formats a;
    member_formats b;
    a.start("x", {});
    b.start("x", {});
    for (const auto& said : {one, other}) (void)a.learn(said);
    for (const auto& said : {other, one}) (void)b.learn(said);
    (void)a.learn(b.stated());
    (void)b.learn(a.stated());
    BOOST_CHECK(a.stated() == b.stated());
    BOOST_TEST(a.known_below(2) == names{"y"});
}

BOOST_AUTO_TEST_CASE(who_was_left_out_stays_so_though_another_replica_met_it_without_knowing) {
    member_formats a;
    member_formats b;
    a.start("a", {});
    b.start("b", {});
    a.know(replica_id{20}, {"old", "", {}});
    BOOST_TEST(a.remove("old"));
    BOOST_TEST(!a.remove("old"));
    BOOST_TEST(b.learn(std::vector<member_format>{{"old", format_level, 1}}));
    (void)a.learn(b.stated());
    (void)b.learn(a.stated());
    BOOST_TEST(a.counted() == names{"b"});
    BOOST_TEST(b.counted() == names{"a"});
}

BOOST_AUTO_TEST_CASE(a_member_accepts_that_a_later_release_does_not_count_it) {
    member_formats here;
    here.start("here", {});
    member_formats later; // its data is of a higher level
    later.start("later", {});
    int rounds = 0;
    for (bool news = true; news && rounds < 10; ++rounds) {
        (void)later.learn(here.stated());
        (void)later.remove("here");
        news = here.learn(later.stated());
    }
    BOOST_TEST(rounds <= 3);
    for (const member_format& one : here.stated_in_hello())
        BOOST_TEST(one.level == format_level, one.member << " reads what it did");
    BOOST_TEST(!later.learn(here.stated_in_hello()));
}

BOOST_AUTO_TEST_CASE(what_was_known_survives_a_restart) {
    core again(engine_options({.name = "a"}), 1);
    again.start(
        {.id = replica_id{10},
         .formats = {{"away", format_level, 1}, {"old", 1, 7}, {"readers that dial a", 1, 1}}},
        {}, {});
    BOOST_TEST(again.basics.formats.counted() == (names{"away", "old"}));
    BOOST_TEST(again.basics.formats.known_below(format_level) == names{"old"});
    BOOST_TEST(again.identity().formats.size() == 4U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
