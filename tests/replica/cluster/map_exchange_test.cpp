#include "replica/cluster/map_frame.hpp"
#include "tests/replica/engine.hpp"

// What a member sends of the map of links, and what it makes of a neighbour's frames.
using namespace weft;
using namespace weft::tests;

namespace {

// The member a, in a star around b. The member c is behind b.
struct leaf_of_b : engine {
    static constexpr std::uint64_t nonce_of_b = 77;
    static constexpr std::uint64_t nonce_of_c = 78;

    leaf_of_b() {
        has_url();
        lists_member("b");
        lists_member("c");
        lists(writes_of(plan_shape{.kind = plan_kind::star, .hub = "b"}));
    }
    void meets_b() {
        hello_message hello = hello_of("b", replica_id{20});
        hello.features |= feature_link_map;
        opens(wire, hello);
    }
    void hears(const map_frame& frame) {
        happens(received{wire, link_map_message{shared_bytes(encode_map_frame(frame))}, 100});
    }
    // Lets the time pass while b answers, and gives the frames that were sent meanwhile.
    std::vector<map_frame> frames_within(std::int64_t ms) {
        std::vector<map_frame> out;
        for (; ms > 0; ms -= limits::map_batch_ms) {
            now = now.after_ms(limits::map_batch_ms);
            happens(received{wire, heartbeat_message{}, 100});
            for (const send_message& one : effects<send_message>()) {
                if (const auto* frame = std::get_if<link_map_message>(&one.what))
                    out.push_back(decode_map_frame(frame->content.view).value());
            }
        }
        return out;
    }
    // Lets the time pass while b answers, and each dial of a member named c... fails.
    std::size_t dials_of_c_within(std::int64_t ms, const error& why) {
        std::size_t out = 0;
        for (std::vector<dial> made; ms > 0; ms -= limits::map_batch_ms) {
            now = now.after_ms(limits::map_batch_ms);
            happens(received{wire, heartbeat_message{}, 100});
            for (made = effects<dial>(); !made.empty(); made = effects<dial>()) {
                out += made.front().url.starts_with("test:c") ? 1 : 0;
                happens(dial_failed{made.front().peer, why});
            }
        }
        return out;
    }
    [[nodiscard]] stated_link link_with_a() const {
        return {"a", decisions.links.handshake.nonce()};
    }
    [[nodiscard]] member_state state_of_c() const {
        return decisions.cluster(now).members.at(2).state;
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(map_exchange_test, leaf_of_b)

BOOST_AUTO_TEST_CASE(a_member_that_the_only_neighbour_does_not_state_is_away) {
    meets_b();
    hears({.wants_records = true, .lists_all = true});
    (void)frames_within(limits::away_ms + limits::map_batch_ms);
    BOOST_TEST((state_of_c() == member_state::away));
}

BOOST_AUTO_TEST_CASE(a_missing_record_is_asked_for_and_nobody_is_called_away_meanwhile) {
    meets_b();
    lists_member("d");
    hears({.wants_records = true,
           .own = {{0, 1, {link_with_a(), {.peer = "c", .nonce = nonce_of_c, .relays = true}}}}});
    const std::vector<map_frame> frames = frames_within(10'000);
    BOOST_REQUIRE(!frames.empty());
    BOOST_TEST((frames.back().held == std::vector<map_frame::held_record>{{nonce_of_c, 0}}));
    BOOST_TEST(!decisions.cluster(now).knows_reach);
    hears({.wants_records = true, .passed = {{"c", nonce_of_c, {0, 1, {{"b", nonce_of_b}}}}}});
    BOOST_TEST(frames_within(3'000).empty());
    BOOST_TEST(decisions.cluster(now).knows_reach);
}

BOOST_AUTO_TEST_CASE(an_update_that_does_not_fit_is_asked_for_whole) {
    meets_b();
    (void)frames_within(1'000);
    hears({.wants_records = true, .passed = {{"c", nonce_of_c, {4, 5, {}}}}});
    const std::vector<link_map_message> frames = sent<link_map_message>();
    BOOST_REQUIRE(frames.size() == 1U);
    const map_frame asks = decode_map_frame(frames[0].content.view).value();
    BOOST_TEST((asks.held == std::vector<map_frame::held_record>{{nonce_of_c, 0}}));
}

BOOST_AUTO_TEST_CASE(a_process_that_was_rolled_back_continues_above_what_others_hold) {
    meets_b();
    hears({.wants_records = true, .lists_all = true, .held = {{link_with_a().nonce, 40}}});
    BOOST_TEST(decisions.common->map_exchange.map().own().number() > 40U);
}

BOOST_AUTO_TEST_CASE(a_malformed_frame_ends_the_link) {
    meets_b();
    hears({.own = {{0, 1, {{"z", 1}, {"y", 2}}}}});
    BOOST_TEST(count<close_link>() == 1U);
}

BOOST_AUTO_TEST_CASE(unwanted_links_and_missing_members_survive_the_encoding) {
    const map_frame frame{
        .own = {{0,
                 1,
                 {{.peer = "x", .nonce = 1, .is_unwanted = true},
                  {.peer = "y", .nonce = 2, .state = link_state::blocked, .is_unwanted = true}}}},
        .missing = {{"c", "d"}}};
    BOOST_TEST((decode_map_frame(encode_map_frame(frame)).value() == frame));
}

BOOST_AUTO_TEST_CASE(a_proxy_that_refuses_the_login_holds_back_the_whole_search) {
    for (const char* name : {"c2", "c3", "c4"}) lists_member(name);
    meets_b();
    hears({.wants_records = true, .lists_all = true});
    BOOST_TEST(dials_of_c_within(20'000, {errc::unreachable, "no answer"}) >= 12U);
    BOOST_TEST(dials_of_c_within(600'000, {errc::unauthenticated, "407"}) == 3U);
}

BOOST_AUTO_TEST_CASE(a_root_waits_for_an_older_member) {
    meets_b();
    auto hears_level_of_c = [this](std::uint32_t level, std::uint64_t version) {
        heartbeat_message beat;
        beat.formats = {{"c", level, version}};
        happens(received{wire, beat, 100});
    };
    hears_level_of_c(tree_root_level - 1, 1);
    lists(writes_of(plan_shape{.kind = plan_kind::tree, .hub = "c"}));
    BOOST_TEST((decisions.cluster(now).shape.root == tree_root::waits));
    BOOST_TEST((decisions.cluster(now).root_waits_for == std::vector<std::string>{"c"}));
    hears_level_of_c(tree_root_level, 2);
    BOOST_TEST((decisions.cluster(now).shape.root == tree_root::on_top));
}

// Such a release writes all fields but these two.
BOOST_AUTO_TEST_CASE(a_plan_that_an_older_release_sets_has_no_root_and_no_search) {
    plan_shape tree{.kind = plan_kind::tree, .hub = "b"};
    lists(writes_of(tree));
    tree.root = tree_root::ignored;
    lists(writes_of(tree));
    BOOST_TEST((decisions.cluster(now).shape == tree));
    lists(writes_of(plan_shape{.kind = plan_kind::links, .search = true}));
    BOOST_TEST(decisions.cluster(now).shape.search);
    lists(writes_of(plan_shape{.kind = plan_kind::links}));
    BOOST_TEST(!decisions.cluster(now).shape.search);
}

BOOST_AUTO_TEST_CASE(a_frame_reads_the_same_with_and_without_bytes_behind_it) {
    const map_frame frame{.missing = std::vector<std::string>{"", "", "c"}};
    bytes encoded = encode_map_frame(frame);
    BOOST_TEST((decode_map_frame(encoded).value() == frame));
    encoded.resize(encoded.size() + 8);
    BOOST_TEST((decode_map_frame(encoded).value() == frame));
}

BOOST_AUTO_TEST_SUITE_END()
