#include "replica/links/own_address.hpp"
#include "tests/replica/engine.hpp"

#include <algorithm>
#include <vector>

// Where a member is reached: what it knows by itself, what others find out, and what they do about a URL
// that leads elsewhere.
using namespace weft;
using namespace weft::tests;

namespace {

own_address listens(std::vector<std::string> at, const std::string& advertised = "") {
    return {advertised, at};
}

hello_message asking(const std::string& name, replica_id id) {
    hello_message hello = hello_of(name, id);
    hello.features |= feature_address;
    return hello;
}

const dial* dialed(const engine& a) {
    for (const effect& e : a.asked) {
        if (const auto* one = std::get_if<dial>(&e)) return one;
    }
    return nullptr;
}

} // namespace

BOOST_AUTO_TEST_CASE(a_listener_at_one_address_is_reached_there) {
    BOOST_TEST(listens({"tcp://10.0.0.7:7411"}).url() == "tcp://10.0.0.7:7411");
    BOOST_TEST(listens({"tls://0.0.0.0:7411", "tcp://db:7412"}).url() == "tcp://db:7412");
    BOOST_TEST(listens({"unix:/run/weft.sock"}).url() == "unix:/run/weft.sock");
    BOOST_TEST(listens({"tcp://10.0.0.7:7411"}).unknown().empty());
    own_address given = listens({"tcp://0.0.0.0:7411"}, "tcp://gate:9");
    BOOST_TEST(given.url() == "tcp://gate:9");
    BOOST_TEST(!given.learn("tcp://10.0.0.7:7411"), "what an operator gave holds");
    BOOST_TEST(given.url() == "tcp://gate:9");
    BOOST_TEST(listens({"tcp://[::]:7411"}, "tcp://0.0.0.0:7411").url().empty());
}

BOOST_AUTO_TEST_CASE(a_listener_at_all_addresses_learns_which_one_leads_to_it) {
    for (const char* wide : {"tcp://0.0.0.0:7411", "wss://[::]:7411", "tls://0:7411"}) {
        own_address one = listens({wide});
        BOOST_TEST(one.url().empty());
        BOOST_TEST(one.unknown() == wide);
        BOOST_TEST(one.learn("tcp://127.0.0.1:7411"));
        BOOST_TEST(!one.unknown().empty(), "another machine may know a better one");
        BOOST_TEST(one.learn("tcp://10.0.0.7:7411"));
        BOOST_TEST(!one.learn("tcp://10.9.9.9:7411"), "the first one holds");
        BOOST_TEST(one.url() == "tcp://10.0.0.7:7411");
        one.lost_link("tcp://10.0.0.8:5000", true);
        BOOST_TEST(!one.learn("tcp://127.0.0.1:7411"), "that is worse than the old one");
        BOOST_TEST(one.learn("tcp://10.9.9.9:7411"), "the machine may have moved");
    }
}

BOOST_AUTO_TEST_CASE(a_listener_for_this_machine_only_is_stated_where_there_is_no_other) {
    for (const char* local : {"unix:/run/weft.sock", "tcp://127.0.0.1:7412", "tcp://[::1]:7412"}) {
        BOOST_TEST(listens({local, "tcp://10.0.0.7:7411"}).url() == "tcp://10.0.0.7:7411");
        own_address one = listens({local, "tcp://0.0.0.0:7411"});
        BOOST_TEST(one.url() == local);
        BOOST_TEST(one.unknown() == "tcp://0.0.0.0:7411");
        own_address again = one;
        BOOST_TEST(one.learn("tcp://10.0.0.7:7411"));
        BOOST_TEST(one.url() == "tcp://10.0.0.7:7411");
        again.recall("tcp://10.0.0.7:7411");
        BOOST_TEST(again.url() == "tcp://10.0.0.7:7411", "as before its restart");
    }
}

BOOST_AUTO_TEST_CASE(a_host_is_put_in_the_place_of_all_addresses) {
    BOOST_TEST(with_host_of("tls://0.0.0.0:7411", "tcp://10.0.0.7:50123") == "tls://10.0.0.7:7411");
    BOOST_TEST(with_host_of("ws://[::]:80", "ws://[2001:db8::1]:5") == "ws://[2001:db8::1]:80");
    BOOST_TEST(with_host_of("tcp://[::]:7411", "tcp://[fe80::1%eth0]:5").empty());
    BOOST_TEST(with_host_of("tcp://0.0.0.0:7411", "unix:/run/weft.sock").empty());
}

BOOST_AUTO_TEST_CASE(what_is_served_at_all_addresses_is_reached_on_the_same_host) {
    own_address one = listens({"tls://0.0.0.0:7411"});
    BOOST_TEST(one.beside("https://0.0.0.0:7480").empty(), "it is not known yet");
    BOOST_TEST(one.learn("tls://berlin:7411"));
    BOOST_TEST(one.beside("https://0.0.0.0:7480") == "https://berlin:7480");
    BOOST_TEST(one.beside("https://[::]:7480") == "https://berlin:7480");
    BOOST_TEST(one.beside("https://10.0.0.7:7480") == "https://10.0.0.7:7480");
    BOOST_TEST(one.beside("").empty());
}

BOOST_AUTO_TEST_CASE(a_member_asks_one_that_can_answer) {
    core started(engine_options({.name = "a"}), 1);
    started.links.addresses.is_reached_at(listens({"tcp://0.0.0.0:7411"}));
    started.start({replica_id{10}, {}, {}}, {}, instant{1'000'000'000});
    engine a(started);
    a.now = instant{1'000'000'000};
    a.happens(link_up{wire, {}, "tcp://10.0.0.8:5000"});
    a.happens(received{wire, asking("b", replica_id{20}), 100});
    auto asked = a.sent<address_message>();
    BOOST_REQUIRE(asked.size() == 1U);
    BOOST_TEST(asked[0].listens == "tcp://0.0.0.0:7411");
    a.happens(received{wire, address_message{{}, "tcp://10.0.0.7:7411", {}}, 100});
    BOOST_TEST(a.reported("member.address"));
    a.happens(link_up{session_id{2}, {}, "tcp://10.0.0.9:5000"});
    BOOST_REQUIRE(a.sent<hello_message>().size() == 1U);
    BOOST_TEST(a.sent<hello_message>()[0].url == "tcp://10.0.0.7:7411");
}

BOOST_AUTO_TEST_CASE(who_lost_a_link_with_another_machine_asks_again_though_a_local_one_stays) {
    constexpr session_id local{2};
    core started(engine_options({.name = "a"}), 1);
    started.links.addresses.is_reached_at(listens({"tcp://0.0.0.0:7411"}));
    started.start({replica_id{10}, {}, {}}, {}, instant{1'000'000'000});
    engine a(started);
    auto greeted = [&](session_id link, const std::string& url, const std::string& name,
                       replica_id id) {
        a.happens(link_up{link, {}, url});
        a.happens(received{link, asking(name, id), 100});
        return a.sent<address_message>().size();
    };
    BOOST_TEST(greeted(wire, "tcp://10.0.0.8:5000", "b", replica_id{20}) == 1U);
    a.happens(received{wire, address_message{{}, "tcp://10.0.0.7:7411", {}}, 100});
    BOOST_TEST(greeted(local, "tcp://127.0.0.1:5000", "c", replica_id{30}) == 0U);
    a.now = a.now.after_ms(7'000);
    a.happens(received{local, heartbeat_message{}, 100});
    BOOST_TEST(a.sent<address_message>().empty(), "it knows its address");
    a.happens(link_down{wire, {errc::link_lost, ""}});
    BOOST_TEST(a.sent<address_message>().empty(), "a member on this machine knows no better");
    BOOST_TEST(greeted(session_id{3}, "tcp://10.0.0.8:5001", "b", replica_id{20}) == 1U);
    a.happens(received{session_id{3}, address_message{{}, "tcp://10.9.9.9:7411", {}}, 100});
    BOOST_TEST(a.reported("member.address"));
}

BOOST_AUTO_TEST_CASE(who_is_told_that_nobody_reaches_it_says_once_what_to_do) {
    core started(engine_options({.name = "a"}), 1);
    started.links.addresses.is_reached_at(listens({"tcp://0.0.0.0:7411"}));
    started.start({replica_id{10}, {}, {}}, {}, instant{1'000'000'000});
    engine a(started);
    a.now = instant{1'000'000'000};
    a.happens(link_up{wire, {}, "tcp://10.0.0.8:5000"});
    a.happens(received{wire, asking("b", replica_id{20}), 100});
    for (bool first : {true, false}) {
        a.happens(received{wire, address_message{{}, {}, "refused"}, 100});
        BOOST_TEST(a.reported("member.no_address") == first);
    }
}

BOOST_AUTO_TEST_CASE(a_member_that_asks_is_dialed_where_its_link_comes_from) {
    constexpr session_id trial{2};
    for (bool is_there : {true, false}) {
        engine a;
        a.happens(link_up{wire, {}, "tcp://10.0.0.8:5000"});
        a.happens(received{wire, asking("b", replica_id{20}), 100});
        a.happens(received{wire, address_message{"tls://0.0.0.0:7411", {}, {}}, 100});
        const dial* tried = dialed(a);
        BOOST_REQUIRE(tried != nullptr);
        BOOST_TEST(tried->url == "tls://10.0.0.8:7411");
        a.happens(link_up{trial, tried->peer, tried->url});
        BOOST_TEST(a.sent<hello_message>().empty(), "it would replace the link that there is");
        hello_message there = asking("b", replica_id{20});
        if (!is_there) there = asking("c", replica_id{30});
        if (!is_there) there.process_nonce = 78;
        a.happens(received{trial, there, 100});
        auto told = a.sent<address_message>();
        BOOST_REQUIRE(told.size() == 1U);
        BOOST_TEST(told[0].reached == (is_there ? "tls://10.0.0.8:7411" : ""));
        BOOST_TEST(told[0].failed.empty() == is_there);
        BOOST_TEST(a.count<close_link>() == 1U);
        BOOST_TEST((a.decisions.status(a.now).peers.at(0).state == peer_state::catching_up));
    }
}

BOOST_AUTO_TEST_CASE(who_dialed_a_member_knows_where_it_is_reached) {
    engine a({.name = "a", .peers = {"tcp://db:7411"}});
    a.happens(link_up{wire, peer_id{0}, "tcp://db:7411"});
    a.happens(received{wire, asking("b", replica_id{20}), 100});
    a.happens(received{wire, address_message{"tcp://0.0.0.0:7411", {}, {}}, 100});
    BOOST_TEST(dialed(a) == nullptr);
    BOOST_REQUIRE(a.sent<address_message>().size() == 1U);
    BOOST_TEST(a.sent<address_message>()[0].reached == "tcp://db:7411");
}

BOOST_AUTO_TEST_CASE(an_address_that_does_not_answer_is_told_and_tried_no_more) {
    engine a;
    a.happens(link_up{wire, {}, "tcp://10.0.0.8:5000"});
    a.happens(received{wire, asking("b", replica_id{20}), 100});
    a.happens(received{wire, address_message{"tcp://0.0.0.0:7411", {}, {}}, 100});
    BOOST_REQUIRE(dialed(a) != nullptr);
    a.happens(dial_failed{dialed(a)->peer, {errc::unreachable, "tcp://10.0.0.8:7411: refused"}});
    BOOST_REQUIRE(a.sent<address_message>().size() == 1U);
    BOOST_TEST(a.sent<address_message>()[0].failed.find("refused") != std::string::npos);
    BOOST_TEST(!a.reported("peer.unreachable"), "there is a link with it");
    a.now = a.now.after_ms(1'500);
    a.happens(woken{});
    BOOST_TEST(dialed(a) == nullptr);
}
