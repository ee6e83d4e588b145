// TLS over the application's streams, and members that have such a stream beside another address.
#include "base/random.hpp"
#include "base/system/files.hpp"
#include "tests/replica/place.hpp"
#include "tests/transport/authority.hpp"
#include "tests/transport/socket_rig.hpp"
#include "tests/transport/switchboard.hpp"
#include "transport/arrivals.hpp"
#include "transport/limits.hpp"
#include "transport/tls_keys.hpp"

#include <atomic>
#include <filesystem>
#include <iterator>
#include <list>
#include <thread>

namespace weft::tests {
namespace {

// Members with one secret, and what they report.
struct secured_place : place {
    tls_files secret(const std::string& name = "secret") {
        const auto file = path / name;
        if (!std::filesystem::exists(file))
            create_private(file.string()).value().append(as_bytes(new_tls_secret())).value();
        return {.secret = file.string()};
    }
    durable_replica start(const std::string& name, replica_options options) {
        options.name = name;
        options.sync = sync_policy::interval;
        options.packed = codec::none;
        if (!options.tls.given()) options.tls = secret();
        auto note = [this, name](const log_event& event) {
            const std::lock_guard hold(mutex);
            if (event.level >= severity::warning)
                warnings += name + " " + event.what + " " + event.text + "\n";
        };
        return open_replica((path / name).string(), options, note).value();
    }
    std::string warned() {
        const std::lock_guard hold(mutex);
        return warnings;
    }
    void wait_for_warning(const std::string& words) {
        wait_until([&] { return warned().find(words) != std::string::npos; });
    }
    static void write(replica& at, const std::string& text, std::uint32_t disks) {
        auto wrote =
            at.transact([&](transaction& t) { return t.lww_register("tank level").set(text); });
        BOOST_REQUIRE(wrote.value().wait(ack_level::replicated(disks), 120'000));
    }

    std::mutex mutex;
    std::string warnings;
};

class rig_of_streams final : public socket_rig {
public:
    explicit rig_of_streams(transport_maker make) : make_(std::move(make)) {}
    std::unique_ptr<transport> make_transport() override {
        return make_({run, std::make_shared<arrivals>()});
    }
    std::string free_url() override { return "tls+own:" + std::to_string(++next_); }
    std::string deaf_url() override { return "tls+own:nobody"; }
    std::vector<std::string> malformed_urls() override { return {}; }

private:
    transport_maker make_;
    int next_ = 0;
};

BOOST_FIXTURE_TEST_SUITE(own_tls, secured_place)

BOOST_AUTO_TEST_CASE(it_conforms_over_a_socket) {
    expect_conforming(under_tls(switchboard(of_sockets), secret()), own_urls("tls+own:"));
}

BOOST_AUTO_TEST_CASE(it_conforms_over_a_port) {
    expect_conforming(under_tls(switchboard(of_ports, opens::without_thread), secret()),
                      own_urls("tls+own:"));
}

#ifndef _WIN32
BOOST_AUTO_TEST_CASE(it_conforms_over_two_pipes) {
    expect_conforming(under_tls(switchboard(of_pipes), secret()), own_urls("tls+own:"));
}

BOOST_AUTO_TEST_CASE(a_hundred_links_add_no_thread_and_no_descriptor) {
    auto count = [](const char* of_process) {
        return std::distance(std::filesystem::directory_iterator(of_process), {});
    };
    std::ptrdiff_t most_threads = 0;
    auto connect = [&] {
        most_threads = std::max(most_threads, count("/proc/self/task"));
        return of_ports();
    };
    rig_of_streams rig(under_tls(switchboard(connect, opens::without_thread), secret()));
    const auto how = rig.make_transport();
    const auto threads = count("/proc/self/task");
    const auto descriptors = count("/proc/self/fd");
    std::list<conformance::linked_pair> all;
    while (all.size() < 100) {
        auto& one = all.emplace_back(rig, *how, rig.free_url());
        one.dialed->start();
        one.accepted->start();
        one.dialed->own->send(bytes(10));
        conformance::turn_until(rig, [&] { return !one.accepted->frames.empty(); });
    }
    BOOST_TEST(std::max(most_threads, count("/proc/self/task")) <= threads);
    BOOST_TEST(count("/proc/self/fd") <= descriptors);
}
#endif

BOOST_AUTO_TEST_CASE(a_capture_has_keys_and_values_only_without_tls) {
    for (const std::string scheme : {"own", "tls+own"}) {
        std::string capture;
        auto tap = [&](byte_view some) {
            const std::lock_guard hold(mutex);
            capture += as_text(some);
            return true;
        };
        const auto line = switchboard([&] { return of_tapped_ports(tap); }, opens::without_thread);
        {
            const auto pump = start("pump of " + scheme,
                                    {.listen = {scheme + ":x:1"}, .transports = {{"own", line}}});
            const auto office = start("office of " + scheme,
                                      {.peers = {scheme + ":x:1"}, .transports = {{"own", line}}});
            write(*office, "nearly empty", 2);
        }
        for (const char* text : {"tank level", "nearly empty", "pump of"})
            BOOST_TEST((capture.find(text) != std::string::npos) == (scheme == "own"),
                       scheme << ": " << text);
    }
}

BOOST_AUTO_TEST_CASE(another_secret_and_plain_text_are_refused_in_both_directions) {
    const std::map<std::string, transport_maker> lines{
        {"own", switchboard(of_ports, opens::without_thread)}};
    const auto office =
        start("office", {.listen = {"tls+own:safe", "own:open"}, .transports = lines});
    const auto stranger =
        start("stranger", {.peers = {"tls+own:safe"}, .tls = secret("other"), .transports = lines});
    wait_for_warning("stranger peer.unreachable tls+own:safe: ");
    BOOST_TEST(warned().find("need the same secret") != std::string::npos, warned());
    // The office learns the reason from the stranger's alert, so its warning can come later.
    wait_for_warning("another secret");
    const auto plain = start("plain", {.peers = {"own:safe"}, .transports = lines});
    wait_for_warning("office connections.refused tls+own:safe: a connection is refused: no answer");
    const auto careful = start("careful", {.peers = {"tls+own:open"}, .transports = lines});
    wait_for_warning("careful peer.unreachable tls+own:open: ");
    BOOST_TEST(office->status()->peers.empty());

    const auto keyless =
        open_replica((path / "keyless").string(), {.peers = {"tls+own:safe"}, .transports = lines});
    BOOST_TEST(code_of(keyless) == errc::invalid_argument);
    BOOST_TEST(keyless.error().detail.find("no secret") != std::string::npos);
    BOOST_TEST(code_of(open("bare").accept_tls(of_ports().first)) == errc::invalid_argument);
}

BOOST_AUTO_TEST_CASE(an_accepted_stream_checks_the_name_in_a_certificate) {
    authority ours("ours");
    const std::string trusted = (path / "ca.pem").string();
    ours.publish(trusted);
    auto certified_as = [&](const std::string& name) {
        const std::string file = (path / (name + ".pem")).string();
        ours.issue(file, name, -1, 1);
        return tls_files{.cert = file, .key = file, .ca = trusted};
    };
    const auto office = start("office", {.tls = certified_as("office")});
    auto open = [&](const std::string&, const stream_reply& done) {
        stream_pair ends = of_ports();
        if (office.accept_tls(std::move(ends.second))) done(std::move(ends.first));
    };
    replica_options options{.peers = {"tls+own:office"},
                            .tls = certified_as("till"),
                            .transports = {{"own", over_streams({}, {.open_async = open})}}};
    write(*start("till", options), "full", 2);
    const auto impostor = start("safe", options);
    wait_for_warning("it calls itself 'safe'");
}

BOOST_AUTO_TEST_CASE(
    a_member_with_two_addresses_links_with_peers_of_either_kind_without_a_warning) {
    const std::map<std::string, transport_maker> radio{
        {"radio", switchboard(of_ports, opens::without_thread)}};
    const std::map<std::string, transport_maker> cable{{"cable", switchboard(of_sockets)}};
    auto both = radio;
    both.insert(cable.begin(), cable.end());
    // The two others have only the address of `first` to join by, so they dial `harbour` as the list says.
    const auto first = start("first", {.listen = {socket("first")}});
    const auto harbour = start("harbour", {.listen = {"tls+radio:16", "tls+cable:1"},
                                           .join = {socket("first")},
                                           .transports = both,
                                           .advertise_also = {"tls+cable:1"}});
    const auto buoy =
        start("buoy", {.listen = {"tls+radio:17"}, .join = {socket("first")}, .transports = radio});
    const auto office = start("office", {.join = {socket("first")}, .transports = cable});
    auto peer = [](replica& at, const std::string& name) {
        for (const peer_status& one : at.status().value().peers) {
            if (one.name == name) return one;
        }
        return peer_status{};
    };
    wait_until([&] { return peer(*office, "harbour").url == "tls+cable:1"; });
    wait_until(
        [&] { return peer(*office, "buoy").error.find("no transport") != std::string::npos; });
    wait_until([&] { return peer(*buoy, "harbour").state == peer_state::active; });
    write(*office, "half", 4);
    BOOST_TEST(office->cluster()->members.at(2).other_urls ==
               std::vector<std::string>{"tls+cable:1"});
    BOOST_TEST(warned() == "");
}

// Every dial of "slow" takes longer than the next address is held back.
BOOST_AUTO_TEST_CASE(plain_text_never_overtakes_tls_and_never_replaces_a_peers_url_with_tls) {
    std::atomic<bool> is_up = true;
    auto slowly = [&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(2 * limits::next_address_ms));
        if (!is_up) throw std::runtime_error("out of range");
        return of_sockets();
    };
    const std::map<std::string, transport_maker> lines{{"slow", switchboard(slowly)},
                                                       {"quick", switchboard(of_sockets)}};
    const auto depot = start(
        "depot",
        {.listen = {"tls+slow:1", "quick:1"}, .transports = lines, .advertise_also = {"quick:1"}});
    const auto van = start("van", {.join = {"tls+slow:1"}, .transports = lines});
    const auto safe = start("safe", {.peers = {"tls+slow:1"}, .transports = lines});
    auto of_depot = [](replica& at) {
        const replica_status now = at.status().value();
        const auto found = std::ranges::find(now.peers, "depot", &peer_status::name);
        return found == now.peers.end() ? peer_status{} : *found;
    };
    auto url_after_break = [&](replica& at) {
        wait_until([&] {
            const cluster_status now = at.cluster().value();
            return !now.members.empty() && !now.members[0].other_urls.empty() &&
                   of_depot(at).state == peer_state::active;
        });
        at.pause_peer("depot").value();
        wait_until([&] { return of_depot(at).state == peer_state::paused; });
        at.resume_peer("depot").value();
        wait_until([&] {
            return of_depot(at).state == peer_state::active ||
                   of_depot(at).error.find("out of range") != std::string::npos;
        });
        return of_depot(at).url;
    };
    BOOST_TEST(url_after_break(*van) == "tls+slow:1");
    BOOST_TEST(url_after_break(*safe) == "tls+slow:1");
    is_up = false;
    BOOST_TEST(url_after_break(*van) == "quick:1");
    BOOST_TEST(url_after_break(*safe) == "tls+slow:1");
    BOOST_TEST((of_depot(*safe).state != peer_state::active));
}

// The first network still opens streams after the cut, and carries nothing.
BOOST_AUTO_TEST_CASE(a_large_change_arrives_over_the_other_network_when_one_is_cut) {
    constexpr std::size_t size = 900'000;
    std::atomic<std::size_t> over_lan = 0;
    std::atomic<std::size_t> over_radio = 0;
    auto lan = [&](byte_view some) { return (over_lan += some.size()) < size * 2 / 3; };
    auto radio = [&](byte_view some) { return (over_radio += some.size()) > 0; };
    const std::map<std::string, transport_maker> lines{
        {"wifi", switchboard([&] { return of_tapped_ports(lan); }, opens::without_thread)},
        {"radio", switchboard([&] { return of_tapped_ports(radio); }, opens::without_thread)}};
    const auto depot = start("depot", {.listen = {"wifi:1", "tls+radio:1"},
                                       .transports = lines,
                                       .advertise_also = {"tls+radio:1"}});
    // The rate bounds the size of a piece, and so what is lost at the cut.
    const auto van =
        start("van", {.join = {"wifi:1"}, .rate_bytes_per_s = 400'000, .transports = lines});
    wait_until([&] {
        return van->cluster()->members.size() == 2 &&
               !van->cluster()->members[0].other_urls.empty();
    });
    random_generator random(1);
    std::string noise(size, ' ');
    for (char& one : noise) one = static_cast<char>(' ' + random.below(95));
    write(*van, noise, 2);
    BOOST_TEST((depot->lww_register<std::string>("tank level").get().value() == noise));
    BOOST_TEST(van->status()->peers.at(0).url == "tls+radio:1");
    BOOST_TEST(over_radio < size / 2,
               "the pieces that had arrived are not sent again: " << over_radio);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::tests
