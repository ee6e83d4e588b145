#include "tests/replica/engine.hpp"

// Who can read what: nothing is written that a known member cannot read.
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

result<void> write_value_to(core& here, value content) {
    static constexpr std::string_view key = "k";
    operation op;
    op.path = {&key, 1};
    op.what = action::write;
    op.argument = std::move(content);
    BOOST_REQUIRE(here.begin_change(wall_ms));
    auto done = here.apply(std::move(op));
    (void)here.end_change();
    return done;
}

value json_value() { return value::of_json("[1]").value(); }

names unable(const engine& here) {
    return here.decisions.basics.formats.unable_to_read(format_level);
}

} // namespace

BOOST_AUTO_TEST_SUITE(formats)

BOOST_AUTO_TEST_CASE(a_peer_that_states_no_level_reads_the_first_until_it_states_another) {
    engine a;
    BOOST_TEST(unable(a).empty(), "this replica reads what it writes");
    a.meets("old", replica_id{20});
    BOOST_TEST(unable(a) == names{"old"});
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(unable(a) == names{"old"}, "it comes back, and wants what was written meanwhile");

    greets(a, modern("old", replica_id{20}));
    member_formats upgraded; // at the peer: our Hello brings it a wrong statement about itself
    upgraded.start("old", {});
    BOOST_TEST(upgraded.learn(a.decisions.basics.formats.stated()));
    heartbeat_message corrected;
    corrected.formats = upgraded.stated();
    a.happens(received{wire, corrected, 100});
    BOOST_TEST(unable(a).empty());
}

BOOST_AUTO_TEST_CASE(members_behind_a_relay_are_known_and_news_goes_on) {
    engine a;
    greets(a, modern("relay", replica_id{20}, {{"far", 1, 1}}));
    BOOST_TEST(unable(a) == names{"far"});
    (void)a.sent<heartbeat_message>();
    heartbeat_message news;
    news.formats = {{"far", format_level, 2}, {"farther", 1, 1}};
    a.happens(received{wire, news, 100});
    BOOST_TEST(unable(a) == names{"farther"});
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
    BOOST_TEST(all.unable_to_read(format_level) == (names{"bergen", "paris"}));
    BOOST_TEST(all.unable_to_read(1).empty());
    BOOST_TEST(all.learn(
        std::vector<member_format>{{"bergen", format_level, 1}, {"paris", format_level, 1}}));
    BOOST_TEST(all.unable_to_read(format_level).empty());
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
    BOOST_TEST(a.unable_to_read(2) == names{"y"});
}

BOOST_AUTO_TEST_CASE(who_was_left_out_stays_so_though_another_replica_met_it_without_knowing) {
    member_formats a;
    member_formats b;
    a.start("a", {});
    b.start("b", {});
    BOOST_TEST(a.leave_out("old"));
    BOOST_TEST(b.meet_silent("old"));
    (void)a.learn(b.stated());
    (void)b.learn(a.stated());
    BOOST_TEST(a.unable_to_read(format_level) == names{});
    BOOST_TEST(b.unable_to_read(format_level) == names{});
}

BOOST_AUTO_TEST_CASE(a_member_accepts_that_a_later_release_does_not_count_it) {
    member_formats here;
    here.start("here", {});
    member_formats later; // its data is of a higher level
    later.start("later", {});
    int rounds = 0;
    for (bool news = true; news && rounds < 10; ++rounds) {
        (void)later.learn(here.stated());
        (void)later.leave_out("here");
        news = here.learn(later.stated());
    }
    BOOST_TEST(rounds <= 3);
    for (const member_format& one : here.stated_in_hello())
        BOOST_TEST(one.level == format_level, one.member << " reads what it did");
    BOOST_TEST(!later.learn(here.stated_in_hello()));
}

BOOST_AUTO_TEST_CASE(a_value_that_a_member_cannot_read_is_refused_and_the_member_named) {
    engine a;
    a.meets("old", replica_id{20});
    for (const value& content : {json_value(), value(UINT64_MAX)}) {
        auto refused = write_value_to(a.decisions, content);
        BOOST_REQUIRE(!refused);
        BOOST_TEST((refused.error().code == errc::incompatible));
        BOOST_TEST(refused.error().detail.find("'old'") != std::string::npos);
    }
    BOOST_TEST(write_value_to(a.decisions, "[1]").has_value(), "text is read by all");
    BOOST_TEST(a.decisions.status(a.now).older_members == names{"old"});

    BOOST_TEST(a.decisions.links.old_members.leave_out("old"), "an operator says that it is gone");
    BOOST_TEST(!a.decisions.links.old_members.leave_out("old"));
    BOOST_TEST(write_value_to(a.decisions, json_value()).has_value());
    BOOST_TEST(a.decisions.status(a.now).older_members == names{});
}

BOOST_AUTO_TEST_CASE(who_cannot_read_what_the_data_holds_is_told_so_and_stops_nobody) {
    engine a({.name = "a", .sync = sync_policy::none});
    BOOST_REQUIRE(write_value_to(a.decisions, json_value()).has_value());
    a.happens(woken{});
    hello_message hello = hello_of("old", replica_id{20});
    shared_bytes own = run_of(replica_id{20});
    hello.applied = {{replica_id{20}, 1, hash_of(own.view)}};
    greets(a, hello);
    BOOST_TEST(a.count<close_link>() == 0U, "what it wrote is taken first");
    a.happens(received{wire, interest_message{}, 100});
    BOOST_TEST(a.sent<runs_message>().empty(), "it could not read them");
    BOOST_TEST(write_value_to(a.decisions, json_value()).has_value());
    a.receives(own);
    BOOST_TEST(a.decisions.applied().at(replica_id{20}) == 1U);
    BOOST_REQUIRE(a.count<close_link>() == 1U);
    notice_message said = a.sent<notice_message>().back();
    BOOST_TEST(said.fatal);
    BOOST_TEST((said.code == errc::incompatible));
    BOOST_TEST(said.detail.find("Upgrade weft there") != std::string::npos);
    replica_status shown = a.decisions.status(a.now);
    BOOST_TEST(shown.older_members == names{});
    BOOST_REQUIRE(shown.peers.size() == 1U);
    BOOST_TEST((shown.peers.front().state == peer_state::blocked));

    greets(a, modern("old", replica_id{20}));
    BOOST_TEST(a.count<close_link>() == 0U, "it was upgraded");
    a.happens(received{wire, interest_message{}, 100});
    BOOST_TEST(!a.sent<runs_message>().empty());
}

BOOST_AUTO_TEST_CASE(an_old_program_that_starts_empty_beside_new_ones_gets_what_it_can_read) {
    engine a({.name = "a", .sync = sync_policy::none});
    (void)a.writes();
    a.happens(woken{});
    a.meets("old", replica_id{20});
    BOOST_TEST(unable(a) == names{});
    a.happens(received{wire, interest_message{}, 100});
    BOOST_TEST(!a.sent<runs_message>().empty());
    BOOST_REQUIRE(write_value_to(a.decisions, json_value()).has_value());
    a.happens(woken{});
    BOOST_TEST(a.sent<runs_message>().empty());
    a.happens(woken{});
    BOOST_TEST(a.count<close_link>() == 1U);
}

BOOST_AUTO_TEST_CASE(an_old_program_counts_where_it_has_data_or_was_asked_for) {
    auto counted = [](replica_options options, hello_message hello) {
        engine a(std::move(options));
        (void)a.writes();
        a.happens(woken{});
        bool dials = !a.decisions.status(a.now).peers.empty();
        a.happens(link_up{wire, dials ? std::optional(peer_id{0}) : std::nullopt, "test:old"});
        a.happens(received{wire, std::move(hello), 100});
        return unable(a) == names{"old"};
    };
    hello_message empty = hello_of("old", replica_id{20});
    hello_message used = empty;
    used.applied = {{replica_id{20}, 1, hash_of(run_of(replica_id{20}).view)}};
    BOOST_TEST(!counted({.name = "a"}, empty));
    BOOST_TEST(counted({.name = "a"}, used));
    BOOST_TEST(counted({.name = "a", .peers = {"test:old"}}, empty));
}

BOOST_AUTO_TEST_CASE(
    after_the_upgrade_of_a_release_that_kept_no_list_its_readers_have_time_to_return) {
    auto opened = [](std::vector<std::string> listen, std::vector<member_format> kept) {
        auto here =
            std::make_unique<core>(replica_options{.name = "m", .listen = std::move(listen)}, 1);
        BOOST_REQUIRE(here->data.history.replay(run_of(replica_id{10}), wall_ms));
        here->start({.id = replica_id{10}, .formats = std::move(kept)}, {}, instant{1'000'000'000});
        return here;
    };
    engine a(opened({"test:a"}, {}));
    auto refused = write_value_to(a.decisions, json_value());
    BOOST_REQUIRE(!refused);
    BOOST_TEST((refused.error().code == errc::outdated));
    BOOST_TEST(write_value_to(a.decisions, "text").has_value());
    BOOST_TEST(unable(a) == names{"readers that dial m"}, "others hear of it, and wait, too");
    auto again = opened({"test:a"}, a.decisions.identity().formats);
    BOOST_TEST(!write_value_to(*again, json_value()), "the first process ended too early");

    BOOST_TEST(
        (a.decisions.deadline() <= instant{1'000'000'000}.after_ms(member_formats::search_ms)));
    a.now = a.now.after_ms(member_formats::search_ms);
    a.happens(woken{});
    BOOST_TEST(write_value_to(a.decisions, json_value()).has_value());
    auto later = opened({"test:a"}, a.decisions.identity().formats);
    BOOST_TEST(write_value_to(*later, json_value()).has_value(), "once is enough");
    auto alone = opened({}, {});
    BOOST_TEST(write_value_to(*alone, json_value()).has_value(), "nobody can dial it");
}

BOOST_AUTO_TEST_CASE(a_member_that_ends_while_it_searches_for_readers_holds_up_nobody_for_long) {
    const std::vector<member_format> search{{"m", format_level, 1}, {"readers that dial m", 1, 1}};
    engine a;
    greets(a, modern("m", replica_id{20}, search));
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(unable(a) == names{"readers that dial m"});
    BOOST_TEST((a.decisions.deadline() <= a.now.after_ms(member_formats::search_ms)));
    a.now = a.now.after_ms(member_formats::search_ms);
    a.happens(woken{});
    BOOST_TEST(unable(a) == names{});
    BOOST_TEST(a.count<persist_identity>() == 1U);

    member_formats again; // it starts once more, and its search goes on
    again.start("m", search);
    greets(a, modern("m", replica_id{20}, again.stated()));
    BOOST_TEST(unable(a) == names{"readers that dial m"});
    BOOST_TEST(a.decisions.links.old_members.leave_out("m"), "an operator says that it is gone");
    BOOST_TEST(unable(a) == names{});
}

BOOST_AUTO_TEST_CASE(the_level_of_the_data_is_that_of_its_newest_type) {
    core here({.name = "a"}, 1);
    here.start({replica_id{10}, {}, {}}, {}, instant{1'000'000'000});
    auto level = [&] { return level_in(here.state().root()); };
    auto write = [&](std::vector<std::string_view> path, type_id type, action what, value content) {
        operation op;
        op.path = path;
        op.type = type;
        op.what = what;
        op.argument = std::move(content);
        BOOST_REQUIRE(here.begin_change(wall_ms));
        BOOST_TEST(here.apply(std::move(op)).has_value());
        (void)here.end_change();
    };
    write({"k"}, {type_kind::lww_register}, action::write, 1);
    BOOST_TEST(level() == 1U);
    write({"map", "inner", "k"}, {type_kind::lww_register}, action::write, json_value());
    BOOST_TEST(level() == 2U);
    write({"map", "inner", "k"}, {type_kind::lww_register}, action::write, 1);
    BOOST_TEST(level() == 1U);
    write({"tags"}, {type_kind::remove_wins_set}, action::add, value(UINT64_MAX));
    BOOST_TEST(level() == 2U);
}

BOOST_AUTO_TEST_CASE(what_a_configured_peer_may_be_too_old_to_read_waits_for_its_first_answer) {
    engine a({.name = "a", .peers = {"test:b", "test:c"}});
    auto refusal = [](core& here) {
        auto done = write_value_to(here, UINT64_MAX);
        BOOST_TEST((done || done.error().code == errc::unreachable));
        return done ? "" : done.error().detail;
    };
    BOOST_TEST(refusal(a.decisions).find("peer test:b ") != std::string::npos);
    BOOST_TEST(write_value_to(a.decisions, "text").has_value());
    a.happens(link_up{wire, peer_id{0}, "test:b"});
    a.happens(received{wire, modern("b", replica_id{20}), 100});
    BOOST_TEST(refusal(a.decisions).find("peer test:c ") != std::string::npos);
    a.happens(link_up{session_id{2}, peer_id{1}, "test:c"});
    a.happens(received{session_id{2}, modern("c", replica_id{30}), 100});
    BOOST_TEST(refusal(a.decisions) == "");
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(refusal(a.decisions) == "", "it answered once");

    core again({.name = "a", .peers = {"test:b", "test:c"}}, 1);
    again.start(a.decisions.identity(), {}, {});
    BOOST_TEST(refusal(again) == "", "also before a restart");
    core other({.name = "a", .peers = {"test:b", "test:d"}}, 1);
    other.start(a.decisions.identity(), {}, {});
    BOOST_TEST(refusal(other).find("peer test:d ") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_member_of_0_1_0_holds_back_run_format_3_and_nothing_else) {
    engine a({.name = "a", .sync = sync_policy::interval});
    hello_message hello = hello_of("old", replica_id{20});
    hello.formats = {{"old", 3, 1}};
    greets(a, hello);
    a.happens(received{wire, interest_message{}, 100});
    BOOST_TEST(a.decisions.status(a.now).older_members == names{});
    BOOST_TEST(a.decisions.cluster(a.now).older_members == names{});
    BOOST_REQUIRE(write_value_to(a.decisions, json_value()).has_value());
    a.happens(woken{});
    BOOST_TEST(!a.sent<runs_message>().empty());
    auto refused = a.decisions.data.changes.check_readable(run_format_3_level, "it");
    BOOST_REQUIRE(!refused);
    BOOST_TEST(refused.error().detail.find("'old'") != std::string::npos);
    BOOST_TEST(a.decisions.links.old_members.leave_out("old"), "the remedy that the error names");
    BOOST_TEST(a.decisions.data.changes.check_readable(run_format_3_level, "it").has_value());
}

BOOST_AUTO_TEST_CASE(a_run_of_format_3_is_not_sent_to_a_member_of_0_1_0) {
    static constexpr std::string_view key = "k";
    operation op;
    op.path = {&key, 1};
    op.what = action::write;
    op.argument = 1;
    run_encoder encoder;
    encoder.begin_change({1}, {});
    encoder.add(op);
    encoder.end_change();
    encoder.join({7, 2});
    shared_bytes part(encoder.seal(replica_id{30}, 1, {}, {"far", "", {}}, codec::none));
    for (std::uint32_t level : {3U, 4U}) {
        engine a;
        greets(a, modern("far", replica_id{30}));
        a.receives(part);
        hello_message hello = hello_of("late", replica_id{20});
        hello.formats = {{"late", level, 1}};
        a.opens(session_id{2}, hello);
        BOOST_TEST(a.sent<runs_message>().size() == (level == 4 ? 1U : 0U));
        BOOST_TEST(a.reported("member.too_old") == (level == 3));
    }
}

BOOST_AUTO_TEST_CASE(what_was_known_survives_a_restart) {
    core again({.name = "a"}, 1);
    again.start({.id = replica_id{10}, .formats = {{"away", 2, 1}, {"old", 1, 7}}}, {}, {});
    BOOST_TEST(again.basics.formats.unable_to_read(2) == names{"old"});
    BOOST_TEST(again.identity().formats.size() == 3U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
