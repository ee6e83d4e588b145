#include "base/random.hpp"
#include "replica/detours/detour_router.hpp"
#include "simulator/time.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

#include <deque>

namespace weft::sim {
namespace {

// Members "0", "1" and so on in a line. The id of a link is the place of the neighbour.
struct router_line {
    struct owned_end {
        std::unique_ptr<link> wire;
        std::vector<bytes> got = {};
        std::optional<errc> closed = {};
    };
    struct station final : detour_router::surroundings {
        station(router_line& of, std::uint32_t where) : line(of), place(where) {}

        void send(session_id over, const detour_frame& frame, bool) override {
            line.stations.at(static_cast<std::size_t>(over))
                .inbox.emplace_back(place, encode_detour_frame(frame));
        }
        result<neighbour_link> route(const detour_open& asked, const neighbour_link*) override {
            const std::uint32_t next = std::stoul(asked.to) > place ? place + 1 : place - 1;
            if (next == line.stations.size()) return fail(errc::not_found, "the line ends here");
            return link_to(next);
        }
        result<void> admit(const detour_open&) override { return {}; }
        void adopt(const std::string&, detour_up, std::unique_ptr<link> end) override {
            owned_end& kept = ends.emplace_back(owned_end{std::move(end)});
            kept.wire->start({[&kept](bytes body) { kept.got.push_back(std::move(body)); },
                              {},
                              [&kept](const error& why) { kept.closed = why.code; }});
        }

        router_line& line;
        std::uint32_t place;
        bool reads = true;
        std::deque<std::pair<std::uint32_t, bytes>> inbox;
        std::deque<owned_end> ends;
        detour_router router{std::to_string(place), line.run, *this};
    };

    explicit router_line(std::uint32_t count = 4) {
        for (std::uint32_t at = 0; at < count; ++at) stations.emplace_back(*this, at);
    }
    static neighbour_link link_to(std::uint32_t place) {
        return {session_id{place}, std::to_string(place)};
    }
    owned_end& open(std::size_t from, std::size_t to) {
        BOOST_REQUIRE(stations[from].router.open({std::to_string(to)}, ""));
        owned_end& out = stations[from].ends.back();
        settle();
        return out;
    }
    // Some frames come twice.
    void settle() {
        for (bool moves = true; std::exchange(moves, false);) {
            timeline.run_until(timeline.now().after_ms(1));
            for (station& one : stations) {
                if (!one.reads) continue;
                for (const auto& [from, body] : std::exchange(one.inbox, {})) {
                    for (int times = random.chance(0.1) ? 2 : 1; times > 0; --times)
                        one.router.on_frame(link_to(from), decode_detour_frame(body).value());
                    moves = true;
                }
                one.router.check_invariants();
            }
        }
    }
    [[nodiscard]] std::size_t carried() const {
        std::size_t out = 0;
        for (const station& one : stations) out += one.router.size();
        return out;
    }

    sim_timeline timeline;
    sim_time clock{timeline, 0, 0};
    sim_loop run{timeline, clock};
    random_generator random{seeds::unit};
    std::deque<station> stations;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(detour_routers, router_line)

BOOST_AUTO_TEST_CASE(messages_of_any_size_arrive_once_and_in_order_on_their_own_detour) {
    open(0, 3);
    open(3, 0);
    std::map<owned_end*, std::vector<bytes>> right;
    for (int round = 0; round < 200; ++round) {
        const std::size_t side = 3 * random.below(2);
        const std::size_t which = random.below(2);
        bytes body(1 + random.below(random.chance(0.2) ? 200'000 : 100));
        for (std::size_t at = 0; at < body.size(); at += 97)
            body[at] = static_cast<std::byte>(random.next());
        right[&stations[3 - side].ends[which]].push_back(body);
        stations[side].ends[which].wire->send(std::move(body));
        if (random.chance(0.3)) settle();
    }
    settle();
    for (const auto& [end, sent] : right) BOOST_TEST((end->got == sent && !end->closed));
}

BOOST_AUTO_TEST_CASE(a_slow_end_costs_a_relay_only_the_credit_and_the_sender_only_its_budget) {
    owned_end& near = open(0, 3);
    stations[3].reads = false;
    near.wire->send(bytes(1'000'000));
    settle();
    std::size_t waiting = 0;
    for (const auto& [from, body] : stations[3].inbox) waiting += body.size();
    BOOST_TEST(
        (waiting > limits::detour_credit_bytes && waiting < limits::detour_credit_bytes + 100));
    near.wire->send(bytes(limits::detour_buffer_bytes_max));
    stations[3].reads = true;
    settle();
    BOOST_TEST((near.closed == errc::over_limit && carried() == 0));
}

BOOST_AUTO_TEST_CASE(a_neighbour_that_ignores_the_credit_loses_its_detour) {
    const detour_data whole{bytes(limits::detour_credit_bytes)};
    owned_end& greedy = open(0, 3);
    stations[1].router.on_frame(link_to(0), {2, whole, 2});
    stations[1].router.on_frame(link_to(0), {2, whole, 3});
    owned_end& generous = open(0, 3);
    stations[1].router.on_frame(link_to(0), {4, detour_credit{1}, 2});
    settle();
    BOOST_TEST((greedy.closed == errc::bad_message && generous.closed == errc::bad_message));
    BOOST_TEST(carried() == 0U);
}

BOOST_AUTO_TEST_CASE(a_close_or_a_break_reaches_both_ends_behind_the_last_message) {
    owned_end& first = open(0, 3);
    first.wire->send(bytes(5));
    first.wire.reset();
    owned_end& second = open(0, 3);
    BOOST_TEST((stations[3].ends[0].got.size() == 1 && stations[3].ends[0].closed == errc::closed));
    stations[1].router.keep_only([](session_id id) { return id != session_id{2}; });
    stations[2].router.keep_only([](session_id id) { return id != session_id{1}; });
    settle();
    BOOST_TEST((second.closed == errc::link_lost && stations[3].ends[1].closed == errc::link_lost));
    BOOST_TEST((open(0, 9).closed == errc::not_found));
    BOOST_TEST((!first.closed && carried() == 0));
}

BOOST_AUTO_TEST_CASE(hops_and_the_number_of_detours_are_bounded) {
    router_line far(limits::detour_relays_max + 3);
    BOOST_TEST(!far.open(0, limits::detour_relays_max + 1).closed);
    BOOST_TEST((far.open(0, limits::detour_relays_max + 2).closed == errc::unreachable));
    for (std::size_t at = 0; at < limits::detours_max; ++at)
        BOOST_REQUIRE(stations[1].router.open({"2"}, ""));
    BOOST_TEST(!stations[1].router.open({"2"}, ""));
    BOOST_TEST((open(0, 3).closed == errc::over_limit));
}

BOOST_AUTO_TEST_CASE(the_first_relay_refuses_a_caller_under_another_name) {
    stations[1].router.on_frame(link_to(0), {2, detour_open{"2", "3", ""}, 1});
    const detour_frame answer = decode_detour_frame(stations[0].inbox.at(0).second).value();
    BOOST_TEST((std::get<detour_close>(answer.what).code == errc::forbidden && carried() == 0));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
