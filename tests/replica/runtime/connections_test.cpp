#include "base/limits.hpp"
#include "replica/runtime/connections.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;

namespace {

// A link whose peer reads nothing.
struct stuck_link final : link {
    struct seen {
        link_handlers handlers;
        std::vector<shared_bytes> sent;
        std::size_t queued = 0;
        bool closed = false;
    };
    std::shared_ptr<seen> what;

    explicit stuck_link(std::shared_ptr<seen> into) : what(std::move(into)) {}
    void start(link_handlers handlers) override { what->handlers = std::move(handlers); }
    void send(bytes body) override {
        what->queued += body.size();
        what->sent.emplace_back(std::move(body));
    }
    std::size_t queued_bytes() const override { return what->queued; }
    std::uint64_t taken_bytes() const override { return 0; }
    void close() override { what->closed = true; }
    void close_with(bytes last) override {
        send(std::move(last));
        close();
    }
    std::string peer() const override { return "test:b"; }
};

struct links_of_one {
    std::shared_ptr<int> owner = std::make_shared<int>();
    std::vector<decltype(event::what)> told;
    connections all{limits::buffer_bytes_min};

    links_of_one() {
        all.set_listener(
            {.owner = owner,
             .happened = [this](decltype(event::what) what) { told.push_back(std::move(what)); },
             .drained = [](session_id) {}});
    }
    std::pair<session_id, std::shared_ptr<stuck_link::seen>> link_up() {
        auto seen = std::make_shared<stuck_link::seen>();
        session_id id = all.add(std::make_unique<stuck_link>(seen));
        all.start(id);
        return {id, seen};
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(connections_test)

BOOST_AUTO_TEST_CASE(a_frame_that_is_no_message_closes_its_link_and_the_peer_learns_why) {
    links_of_one here;
    auto [id, seen] = here.link_up();
    auto handlers = seen->handlers; // they outlive the link
    handlers.on_frame(bytes(3));
    BOOST_TEST(seen->closed);
    BOOST_REQUIRE(seen->sent.size() == 1U);
    auto told = decode_message(seen->sent[0]);
    BOOST_REQUIRE(told);
    BOOST_TEST(std::get<notice_message>(*told).fatal);
    BOOST_REQUIRE(here.told.size() == 1U);
    BOOST_TEST((std::get<link_down>(here.told[0]).session == id));
    handlers.on_closed(error{errc::link_lost, "again"});
    BOOST_TEST(here.told.size() == 1U);
    BOOST_TEST(here.all.empty());
}

BOOST_AUTO_TEST_CASE(a_link_tells_nothing_once_the_owner_is_gone) {
    links_of_one here;
    auto [id, seen] = here.link_up();
    here.owner.reset();
    seen->handlers.on_closed(error{errc::link_lost, "late"});
    BOOST_TEST(here.told.empty());
}

BOOST_AUTO_TEST_CASE(the_longest_queue_is_closed_when_all_together_are_over_the_budget) {
    links_of_one here;
    auto [small, small_seen] = here.link_up();
    auto [large, large_seen] = here.link_up();
    small_seen->queued = limits::frame_bytes_max;
    large_seen->queued = limits::buffer_share(limits::buffer_bytes_min);
    here.all.send(large, notice_message{errc::closed, std::string(100, 'x'), false});
    BOOST_TEST(here.told.empty()); // not looked at for each message
    shared_bytes much{bytes(limits::batch_bytes_target)};
    here.all.send(large, state_chunk{{}, 0, much});
    BOOST_TEST(large_seen->closed);
    BOOST_TEST(!small_seen->closed);
    BOOST_REQUIRE(here.told.size() == 1U);
    BOOST_TEST((std::get<link_down>(here.told[0]).why.code == errc::over_limit));
}

BOOST_AUTO_TEST_SUITE_END()
