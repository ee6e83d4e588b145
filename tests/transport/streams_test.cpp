#include "tests/replica/place.hpp"
#include "tests/transport/switchboard.hpp"
#include "transport/conformance.hpp"
#include "transport/streams.hpp"
#include "transport/tls_keys.hpp"

#include <array>
#include <atomic>
#include <fstream>
#ifndef _WIN32
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#endif

namespace weft::tests {
namespace {

#ifndef _WIN32
void expect_shared(replica& from, replica& to, const std::string& text) {
    auto wrote = from.transact([&](transaction& t) { return t.lww_register("k").set(text); });
    BOOST_REQUIRE(wrote.value().wait(ack_level::replicated(2), 120'000));
    BOOST_TEST((to.lww_register<std::string>("k").get().value() == text));
}
#endif

BOOST_AUTO_TEST_SUITE(own_streams)

BOOST_AUTO_TEST_CASE(the_adapter_conforms_over_sockets_and_pipes) {
    std::vector<stream_pair (*)()> kinds{of_sockets};
#ifndef _WIN32
    kinds.push_back(of_pipes);
#endif
    for (auto* connect : kinds) expect_conforming(switchboard(connect), own_urls());
}

BOOST_AUTO_TEST_CASE(the_suite_names_a_broken_claim) {
    transport_urls wrong = own_urls();
    wrong.malformed = {"own:accepted"};
    auto broken = check_transport(
        switchboard(of_sockets), wrong,
        {"frames_wait_for_start", "a_malformed_url_is_an_invalid_argument", "unknown"});
    BOOST_REQUIRE(broken.size() == 2U);
    BOOST_TEST(broken[0].claim == "a_malformed_url_is_an_invalid_argument");
}

#ifndef _WIN32
// Two terminals, and a cable between them that can damage a byte.
void expect_serial_line_to_recover(const std::string& scheme) {
    std::array<pollfd, 2> cable{};
    std::vector<std::string> urls;
    std::vector<int> ports; // they stay open, so neither side sees the other one close
    for (pollfd& end : cable) {
        end = {::posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK), POLLIN, 0};
        BOOST_REQUIRE(end.fd >= 0 && ::unlockpt(end.fd) == 0);
        urls.push_back(scheme + ::ptsname(end.fd));
        ports.push_back(::open(::ptsname(end.fd), O_RDWR | O_NOCTTY));
    }
    std::atomic<bool> damages = false;
    std::jthread carries([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            ::poll(cable.data(), cable.size(), 20);
            for (std::size_t from : {0U, 1U}) {
                std::array<char, 4'096> some{};
                ssize_t size = ::read(cable.at(from).fd, some.data(), some.size());
                auto at = std::string_view(some.data(), some.size()).find("second");
                if (scheme.starts_with("tls+") && size > 0) at = static_cast<std::size_t>(size) - 1;
                if (at != std::string_view::npos && damages.exchange(false)) some.at(at) ^= 1;
                if (size > 0)
                    std::ignore =
                        ::write(cable.at(1 - from).fd, some.data(), static_cast<std::size_t>(size));
            }
        }
    });
    place here;
    replica_options options{.tls = {.secret = (here.path / "secret").string()},
                            .packed = codec::none};
    std::ofstream(options.tls.secret) << new_tls_secret();
    options.transports["serial"] = over_streams({[](const std::string& device) {
        return own_stream(::open(device.c_str(), O_RDWR | O_NOCTTY));
    }});
    auto a = here.open("a", {urls[0]}, {}, options);
    options.join = {urls[1]};
    {
        auto b = here.open("b", {}, {}, options);
        expect_shared(*b, *a, "first\r\n\x03");
        damages = true;
        expect_shared(*b, *a, "second");
        BOOST_TEST(!damages);
    }
    expect_shared(*here.open("b", {}, {}, options), *a, "third");
    cluster_status listed = a->cluster().value();
    BOOST_TEST(listed.members.size() == 2U);
    for (const member_status& one : listed.members) BOOST_TEST(one.url.empty());
    carries = {};
    for (int descriptor : {cable[0].fd, cable[1].fd, ports[0], ports[1]}) ::close(descriptor);
}

BOOST_AUTO_TEST_CASE(a_serial_line_recovers_from_damage_and_from_a_restart) {
    expect_serial_line_to_recover("serial:");
}

BOOST_AUTO_TEST_CASE(a_serial_line_with_tls_recovers_too) {
    expect_serial_line_to_recover("tls+serial:");
}

BOOST_AUTO_TEST_CASE(a_program_in_the_list_of_members_is_not_run) {
    place here;
    std::string command = "exec:touch " + (here.path / "ran").string();
    BOOST_TEST(code_of(open_replica(here.path / "plain", {.name = "p", .peers = {command}})) ==
               errc::invalid_argument);
    auto a = here.open("a", {here.socket("a")}, {}, {.transports = {{"exec", over_programs()}}});
    { // for this member the scheme is an ordinary one
        auto b = here.open("b", {}, {},
                           {.join = {here.socket("a")},
                            .advertise = command,
                            .transports = {{"exec", switchboard(of_sockets)}}});
        wait_until([&] {
            return a->cluster()->members.size() == 2 && a->cluster()->members.back().url == command;
        });
    }
    wait_until(
        [&] { return a->status()->peers.at(0).error.find("own options") != std::string::npos; });
    BOOST_TEST(!std::filesystem::exists(here.path / "ran"));
}
#endif

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::tests
