#include "base/random.hpp"
#include "tests/transport/line_rig.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>

using namespace weft;

BOOST_AUTO_TEST_SUITE(pieces_test)

using kind = queued_frame::kind;

// Its first byte is `tag`.
bytes frame_of(std::size_t size, std::uint8_t tag, std::uint64_t seed = 1) {
    random_generator random(seed);
    bytes out(size, std::byte{tag});
    for (std::size_t at = 1; at < size; at += 97) out[at] = static_cast<std::byte>(random.next());
    return out;
}

struct two_ends {
    explicit two_ends(std::size_t budget_bytes = 1U << 20U)
        : a(all, budget_bytes), b(all, budget_bytes) {}

    void send(const bytes& body, const std::string& area, kind what = kind::data) {
        shared_bytes whole(body);
        std::size_t half = body.size() / 2;
        a.line->send({{whole.part(0, half), whole.part(half, body.size() - half)}, what, area});
    }
    // Carries frames from a to b at 10 KB/s, and answers at once, until so many bytes or all have passed.
    void carry(std::size_t bytes_max = SIZE_MAX) {
        for (std::size_t passed = 0; passed < bytes_max;) {
            // The pace makes pauses. A sender that waits for room probes after a longer one.
            for (int ms = 0; a.sent.empty() && ms < 400; ms += 10)
                all.run_until(all.now().after_ms(10));
            if (a.sent.empty()) return;
            bytes body = std::move(a.sent.front());
            a.sent.pop_front();
            passed += body.size();
            all.run_until({all.now().ns + 100'000 * std::ssize(body)});
            if (!is_piece_frame(body)) {
                arrived.push_back(body);
            } else if (auto whole = b.line->take(body).value()) {
                arrived.emplace_back(whole->view.begin(), whole->view.end());
            }
            for (; !b.sent.empty(); b.sent.pop_front()) BOOST_REQUIRE(a.line->take(b.sent.front()));
        }
    }
    void break_link() {
        a.link_again();
        b.link_again();
    }

    sim_timeline all;
    tests::line_end a;
    tests::line_end b;
    std::vector<bytes> arrived;
};

BOOST_AUTO_TEST_CASE(
    frames_arrive_whole_in_the_order_of_their_area_and_behind_earlier_control_frames) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        random_generator random(seed);
        two_ends s(seed % 2 == 0 ? 600'000 : 20'000'000);
        std::map<std::byte, std::deque<std::pair<bytes, std::size_t>>> awaited; // 0: control
        for (int i = 0; i < 200; ++i) {
            auto lane = static_cast<std::uint8_t>(random.below(seed % 4 == 0 ? 150 : 4));
            std::size_t size = 1 + random.below(random.chance(0.1) ? 90'000 : 3'000);
            bytes body = frame_of(size, lane, random.next());
            s.send(body, std::to_string(lane), lane == 0 ? kind::control : kind::data);
            std::size_t controls = awaited[std::byte{0}].size();
            awaited[body[0]].emplace_back(body, controls);
            s.carry(random.below(2) * 1'000);
        }
        for (int i = 0; i < 100; ++i, s.all.run_until(s.all.now().after_ms(1'000))) s.carry();
        BOOST_REQUIRE_EQUAL(s.arrived.size(), 200U);
        std::size_t controls = 0;
        for (const bytes& body : s.arrived) {
            auto& lane = awaited.at(body[0]);
            BOOST_REQUIRE(body == lane.front().first && controls >= lane.front().second);
            lane.pop_front();
            controls += body[0] == std::byte{0} ? 1 : 0;
        }
        BOOST_TEST(s.b.context.store.reserved_bytes() == 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_frame_goes_on_where_a_break_or_a_closed_channel_has_cut_it) {
    for (bool breaks : {true, false}) {
        two_ends s;
        bytes large = frame_of(200'000, 1);
        s.send(large, "x");
        s.carry(150'000);
        s.send(frame_of(5, 2), "x", kind::end);
        breaks ? s.break_link() : s.a.line->drop_data("x");
        std::size_t before = s.a.sent_bytes;
        s.send(large, "x");
        s.carry();
        BOOST_REQUIRE_EQUAL(s.arrived.size(), breaks ? 1U : 2U);
        BOOST_CHECK(s.arrived.back() == large);
        BOOST_TEST(s.a.sent_bytes - before < 55'000U);
    }
}

BOOST_AUTO_TEST_CASE(a_frame_waits_for_room_and_kept_pieces_give_way_after_a_minute) {
    two_ends s;
    s.send(frame_of(400'000, 1), "x");
    s.carry(50'000);
    s.break_link();
    s.send(frame_of(400'000, 2), "x");
    s.send(frame_of(50, 3), "y");
    s.carry();
    BOOST_TEST(s.arrived.size() == 1U);
    BOOST_TEST(s.b.context.store.reserved_bytes() == 400'000U);
    for (instant end = s.all.now().after_ms(2 * limits::kept_pieces_ms_min); s.all.now() < end;)
        s.carry();
    BOOST_TEST(s.arrived.size() == 2U);
    BOOST_TEST(s.b.context.store.reserved_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(bad_pieces_are_refused_and_nothing_of_their_link_is_kept) {
    shared_bytes body(frame_of(10'000, 1));
    frame_name name = frame_name::of({&body, 1});
    bytes other = frame_of(5'000, 2);
    for (const piece_frame& bad : std::vector<piece_frame>{
             frame_piece{name.id(), 5'000, other},
             frame_piece{name.id(), 5'001, body.view.first(1)},
             frame_piece{name.id(), 5'000, body.view}, frame_piece{name.id(), 5'000},
             frame_piece{name.id() + 1, 0, other}, frame_begin{name}, frame_begin{{1, 0}},
             frame_begin{{1, SIZE_MAX}}, line_receipt{}, line_rate{1}}) {
        two_ends s;
        BOOST_REQUIRE(s.b.line->take(encode_piece_frame(frame_begin{name})));
        BOOST_REQUIRE(
            s.b.line->take(encode_piece_frame(frame_piece{name.id(), 0, body.view.first(5'000)})));
        auto taken = s.b.line->take(encode_piece_frame(bad));
        BOOST_CHECK(!taken && taken.error().code == errc::bad_message);
        s.break_link();
        BOOST_TEST(s.b.context.store.reserved_bytes() == 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_sender_that_does_not_ask_cannot_exceed_the_budget) {
    two_ends s(100'000);
    BOOST_REQUIRE(s.b.line->take(encode_piece_frame(frame_begin{{1, 60'000}})));
    auto taken = s.b.line->take(encode_piece_frame(frame_begin{{2, 60'000}}));
    BOOST_CHECK(!taken && taken.error().code == errc::over_limit);
}

BOOST_AUTO_TEST_CASE(areas_get_equal_shares_whatever_the_size_of_their_frames) {
    two_ends s;
    s.send(frame_of(300'000, 1), "large");
    for (int i = 0; i < 1'000; ++i) s.send(frame_of(300, 2), "small");
    s.carry(300'000);
    for (const char* area : {"large", "small"}) {
        BOOST_TEST(s.a.line->waiting_bytes(area) > 130'000U);
        BOOST_TEST(s.a.line->waiting_bytes(area) < 170'000U);
    }
}

BOOST_AUTO_TEST_SUITE_END()
