#include "tests/sim/device_story.hpp"
#include "transport/pieces/piece_frame.hpp"

// Devices that send what no honest device does.
namespace weft::sim {
namespace {

// The hub has rights on a bounded counter in "prices", which the liar may read.
struct liar_story : device_story {
    liar_story() {
        BOOST_REQUIRE(prices->bounded_counter("stock").create_at_least(0, 10));
        add_in(other, "prices");
        add_in(hub, "wages");
        expect_count(hub, "prices", 1);
        run_ms(5'000);
    }

    // All that a device must not be able to change.
    std::string standing() {
        std::string out;
        for (host* one : {&hub, &other}) {
            for (const char* area : {"", "prices"}) {
                replica_status now = status_in(*one, area);
                out +=
                    to_string(now.id) +
                    (now.digest_mismatch || now.awaits_state || now.transfer ? " troubled" : "") +
                    " unclaimed " + std::to_string(now.unclaimed_counters) + " peers " +
                    std::to_string(now.peers.size()) + "\n";
            }
            for (const area_status& area : (*one)->areas().value())
                out += area.name + " " + std::string(to_string(area.state)) + " " +
                       std::to_string(area.holders.size()) + "\n";
            out += to_string((*one)->status()->digest) + " " +
                   std::to_string((*one)->status()->clocks_ahead.size()) + "\n";
            out += std::to_string(
                       std::ranges::count(one->events(), severity::error, &log_event::level)) +
                   " errors\n";
        }
        return out + "rights " + std::to_string(prices->bounded_counter("stock").rights().value());
    }

    std::shared_ptr<replica> prices = hub->open_area("prices").value();
    std::shared_ptr<replica> prices_there = other->open_area("prices").value();
    lying_device liar{*this, invite("liar", {{.read = {"prices", "site:*"}}})};
};

struct lie {
    std::string name;
    bool closes_link = false;
    std::function<void(liar_story&)> tell;
};

constexpr std::uint64_t far_ahead = 1'000'000;

heartbeat_message plain_ping() { return {1, 0, {}, {}}; }

replica_id id_in_prices(host& of) { return device_story::status_in(of, "prices").id; }

version_vector claimed_vector(liar_story& s) {
    return {{id_in_prices(s.hub), far_ahead},
            {id_in_prices(s.other), far_ahead},
            {replica_id{5}, far_ahead}};
}

std::vector<origin_state> heads_of(const version_vector& vector) {
    std::vector<origin_state> out;
    for (const auto& e : vector.entries()) out.push_back({e.replica, e.counter, run_hash{42}});
    return out;
}

std::vector<lie> lies_in_hellos() {
    auto greeting = [](const std::string& name,
                       const std::function<void(liar_story&, hello_message&)>& bend) {
        return lie{"Hello: " + name, false, [bend](liar_story& s) {
                       hello_message hello = s.liar.hello("prices");
                       bend(s, hello);
                       s.liar.open("prices", hello);
                       s.liar.say_in("prices", interest_message{});
                   }};
    };
    return {
        greeting("more of every id",
                 [](liar_story& s, hello_message& h) { h.applied = heads_of(claimed_vector(s)); }),
        greeting("other hashes",
                 [](liar_story& s, hello_message& h) {
                     h.applied = heads_of(s.prices->status()->vector);
                 }),
        greeting(
            "rights and claims",
            [](liar_story& s, hello_message& h) { h.rights = h.claims = {id_in_prices(s.hub)}; }),
        greeting("the hub's id",
                 [](liar_story& s, hello_message& h) { h.id = id_in_prices(s.hub); }),
        greeting("the lowest id", [](liar_story&, hello_message& h) { h.id = replica_id{1}; }),
        greeting("a member's id and name",
                 [](liar_story& s, hello_message& h) {
                     h.id = id_in_prices(s.other);
                     h.name = h.formats.front().member = "other";
                 }),
        greeting("a floor",
                 [](liar_story& s, hello_message& h) {
                     h.floor = claimed_vector(s);
                     h.applied = heads_of(h.floor);
                 }),
        greeting("all features, old members and a clock", [](liar_story&, hello_message& h) {
            h.features = ~feature_pieces;
            h.formats.push_back({"other", 1, far_ahead});
            h.clock = hlc::at_ms(4'000'000'000'000);
            h.joins = h.named = true;
            h.url = "sim:liar";
        })};
}

std::vector<lie> lies_in_sessions() {
    auto says = [](std::string name, bool closes, const std::function<message(liar_story&)>& what) {
        return lie{std::move(name), closes, [what](liar_story& s) {
                       s.liar.open("prices");
                       s.liar.say_in("prices", what(s));
                   }};
    };
    auto fork = [&](fork_message::step step, bool closes) {
        return says("Fork " + std::to_string(static_cast<int>(step)), closes,
                    [step](liar_story& s) {
                        return fork_message{
                            step, claimed_vector(s), heads_of(claimed_vector(s)), {}, {}, 1};
                    });
    };
    auto difference = [&](difference_message::step step, bool closes) {
        return says("Difference " + std::to_string(static_cast<int>(step)), closes,
                    [step](liar_story&) {
                        return difference_message{step, 2, 0, 0, 1, shared_bytes(bytes(1))};
                    });
    };
    using fork_step = fork_message::step;
    using step = difference_message::step;
    return {
        says("Interest", false,
             [](liar_story& s) { return interest_message{false, {}, claimed_vector(s), true}; }),
        says("Ack", false,
             [](liar_story& s) {
                 auto all = claimed_vector(s).above({});
                 return ack_message{all, all, far_ahead, true};
             }),
        says("Heartbeat with a vector and a clock", false,
             [](liar_story& s) {
                 clock_report ahead{
                     4'000'000'000'000, hlc::at_ms(4'000'000'000'000), 4'000'000'000'000, 9, {}};
                 return heartbeat_message{
                     1, 1, ahead, claimed_vector(s), 0, {}, {{"other", 1, far_ahead}}};
             }),
        says("Heartbeat with a digest", false,
             [](liar_story& s) {
                 version_vector same = s.prices->status()->vector;
                 return heartbeat_message{1, 0, {}, same, hash_of_vector(same), {1, 2}};
             }),
        says("Notice", false,
             [](liar_story&) { return notice_message{errc::dot_reused, "two histories", false}; }),
        says("StateRequest", false, [](liar_story&) { return state_request{{}, 0, far_ahead}; }),
        says("a second Hello", true, [](liar_story& s) { return s.liar.hello("prices"); }),
        fork(fork_step::found, false),
        fork(fork_step::ask, false),
        fork(fork_step::wants_state, false),
        fork(fork_step::takes_state, false),
        fork(fork_step::answer, true),
        fork(fork_step::void_runs, true),
        difference(step::ask, false),
        difference(step::done, false),
        difference(step::declined, false),
        difference(step::offer, true),
        difference(step::part, true),
        difference(step::too_large, true),
        difference(step::lost, true)};
}

// Each is sent on the link itself, and in a channel.
std::vector<lie> messages_of_members() {
    const std::vector<message> all{
        state_chunk{{log_index{1}, 1}, 0, shared_bytes(bytes(1))},
        check_message{1, check_begin{}},
        digests_message{1, {{"a", "b", {1, 2}}}, true},
        relay_message{{replica_id{5}}, {{"other", replica_id{5}, far_ahead}}},
        removals_message{{{"hub", {replica_id{5}, 1}, {}}}},
        raft_message{},
        address_message{"sim:liar", "", ""},
        presence_message{},
        preface_message{1, 2},
        link_map_message{},
        detour_message{},
        unknown_message{999, true}};
    std::vector<lie> out;
    for (const message& what : all) {
        std::string name = "message " + std::to_string(what.index());
        out.push_back({name, true, [what](liar_story& s) { s.liar.say(what); }});
        out.push_back({name + " in a channel", true, [what](liar_story& s) {
                           s.liar.open("prices");
                           s.liar.say_in("prices", what);
                       }});
    }
    return out;
}

std::vector<lie> lies_about_areas() {
    auto frame = [](std::string name, bool closes, const area_frame& what) {
        return lie{std::move(name), closes, [what](liar_story& s) { s.liar.say_frame(what); }};
    };
    return {frame("an offer", false,
                  area_offer{{{"prices", 7}, {"site:1", 7}, {"wages", 7}, {"new", 7}},
                             offers_end::last}),
            frame("an empty last offer", false, area_offer{{}, offers_end::whole}),
            frame("a channel of another area", false, channel_open{{"wages", 7}}),
            frame("a channel of a new area", false, channel_open{{"site:2", 7}}),
            frame("a withdrawal", false, area_withdrawal{"prices"}),
            frame("parts", true, change_parts{9, {{"prices", {replica_id{5}, 1}}}, true}),
            frame("terms", true, device_terms{"write *\n", {}}),
            {"a run", false,
             [](liar_story& s) {
                 shared_bytes run = driver_of(s.hub->area("wages")).with_core([](core& c) {
                     return c.data.history.tail().at(previous(c.data.history.tail().end())).bytes;
                 });
                 s.liar.open("prices");
                 s.liar.say_in("prices", runs_message{{run}});
             }},
            {"a vector of the common area", false,
             [](liar_story& s) {
                 version_vector more{{s.hub->id(), far_ahead}};
                 s.liar.say(interest_message{false, {}, more});
                 s.liar.say(ack_message{more.above({}), more.above({}), 0, true});
                 s.liar.say(heartbeat_message{1, 0, {}, more, 0, {}});
             }},
            {"too many channels", true,
             [](liar_story& s) {
                 for (int i = 0; i < 300 && !s.liar.closed; ++i)
                     s.liar.say_frame(channel_open{{"site:n" + std::to_string(i), 7}});
                 BOOST_TEST(s.hub->status()->areas.open <= 110U);
             }},
            {"a flood of pings", true,
             [](liar_story& s) {
                 for (int i = 0; i < 11'000; ++i) s.liar.say_at_once(plain_ping());
                 s.run_ms(500);
             }},
            {"a flood of questions", true, [](liar_story& s) {
                 s.liar.open("prices");
                 for (int i = 0; i < 1'000; ++i)
                     s.liar.say_at_once_in("prices",
                                           fork_message{.what = fork_message::step::ask,
                                                        .points = heads_of(claimed_vector(s))});
                 s.run_ms(500);
             }}};
}

} // namespace

BOOST_AUTO_TEST_SUITE(lying_devices)

BOOST_AUTO_TEST_CASE(nothing_that_a_reader_says_changes_the_member) {
    liar_story s;
    std::int64_t count = 1;
    const std::string before = s.standing();
    for (const auto& lies :
         {lies_in_hellos(), lies_in_sessions(), messages_of_members(), lies_about_areas()}) {
        for (const lie& one : lies) {
            BOOST_TEST_CONTEXT(one.name) {
                state_digest digest = s.prices->status()->digest;
                s.liar.link_up();
                one.tell(s);
                s.run_ms(2'000);
                BOOST_TEST(s.liar.closed == one.closes_link);
                BOOST_TEST((s.prices->status()->digest == digest));
                s.add_in(s.other, "prices");
                s.expect_count(s.hub, "prices", ++count, 50);
                s.add_in(s.hub, "prices");
                s.expect_count(s.other, "prices", ++count, 50);
                s.run_ms(one.closes_link ? 10'000 : 500);
                BOOST_TEST(s.standing() == before);
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(a_device_confirms_nothing) {
    liar_story s;
    s.liar.link_up();
    s.liar.open("prices");
    s.cut("hub", "other");
    auto made = s.prices->transact([](transaction& t) { (void)t.counter("n").increment(); });
    std::optional<result<void>> answer;
    made->when(ack_level::replicated(2), 2'000,
               [&](result<void> done) { answer = std::move(done); });
    s.run_ms(100);
    auto all = s.prices->status()->vector.above({});
    s.liar.say_in("prices", ack_message{all, all, 0, false});
    s.wait_until([&] { return answer.has_value(); });
    BOOST_TEST(!answer->has_value());
    BOOST_TEST(s.prices->status()->only_here.operations == 1U);
}

BOOST_AUTO_TEST_CASE(costly_requests_are_answered_at_a_pace) {
    liar_story s;
    s.liar.link_up();
    s.liar.open("prices");
    auto answers = [&] { return s.liar.heard_in<fork_message>("prices").size(); };
    for (int round = 0; round < 100; ++round) {
        for (int i = 0; i < 5; ++i)
            s.liar.say_at_once_in("prices", fork_message{fork_message::step::ask});
        s.liar.say(plain_ping());
    }
    BOOST_TEST(answers() < 460U); // what was saved up, and 5 s more
    s.run_ms(10'000);
    BOOST_TEST(answers() == 500U);
}

BOOST_AUTO_TEST_CASE(a_forbidden_area_gets_one_answer_whether_it_exists_or_not) {
    liar_story s;
    s.liar.link_up();
    for (const char* area : {"wages", "nothing"}) {
        s.liar.frames.clear();
        s.liar.say_frame(area_offer{{{area, 0}}});
        s.liar.open(area);
        BOOST_TEST(
            (s.liar.frames == std::vector<area_frame>{channel_close{{area, unknown_area_hash}}}),
            area);
        BOOST_TEST(s.liar.heard[area].empty());
    }
}

BOOST_AUTO_TEST_CASE(a_stranger_hears_only_that_it_is_refused) {
    liar_story s;
    s.invite("honest", {{.read = {"wages"}}});
    const std::vector<std::function<void(hello_message&)>> bends{
        [](hello_message& h) { h.token.back() ^= 1; }, [](hello_message& h) { h.token.clear(); },
        [](hello_message& h) { h.name = "device/honest"; },
        [](hello_message& h) { h.name = "other"; }, [](hello_message& h) { h.name = "device/"; }};
    for (const auto& bend : bends) {
        hello_message hello = s.liar.hello();
        bend(hello);
        s.liar.heard.clear();
        s.liar.dial();
        s.liar.say(hello);
        BOOST_TEST(s.liar.closed);
        BOOST_REQUIRE(s.liar.heard[""].size() == 1U);
        BOOST_TEST((s.liar.heard_in<notice_message>("").at(0).code == errc::unauthenticated));
    }
    s.liar.dial();
    s.liar.say_frame(channel_open{{"prices", 0}});
    BOOST_TEST(s.liar.closed);
    s.liar.dial();
    s.run_ms(7'000);
    BOOST_TEST(s.liar.closed, "no Hello");
    BOOST_TEST(s.liar.frames.empty());
}

BOOST_AUTO_TEST_CASE(pieces_of_a_device_leave_room_for_those_of_members) {
    liar_story s;
    s.liar.dial();
    hello_message hello = s.liar.hello();
    hello.features |= feature_pieces;
    s.liar.say(hello);
    for (std::uint64_t i = 0; i < 8; ++i)
        s.liar.say_raw(encode_piece_frame(
            frame_begin{{.hash = i + 1, .size = limits::frame_bytes_max}, true}));
    BOOST_REQUIRE(!s.liar.closed);
    bytes noise(900'000);
    for (std::byte& one : noise) one = static_cast<std::byte>(s.random().next());
    BOOST_REQUIRE(s.prices_there->transact([&](transaction& t) {
        for (const char* key : {"a", "b", "c", "d", "e", "f"})
            (void)t.lww_register<bytes>(key).set(noise);
        (void)t.counter("n").increment();
    }));
    s.expect_count(s.hub, "prices", 2, 3'000);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
