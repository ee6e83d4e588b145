#include "tests/transport/authority.hpp"
#include "tests/transport/socket_rig.hpp"
#include "transport/tcp.hpp"
#include "transport/tls.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/test/unit_test.hpp>

#include <array>
#include <fstream>
#include <functional>
#include <thread>

namespace weft::tests {

namespace net = boost::asio;

namespace {

std::shared_ptr<tls_keys>
keys_of(const tls_files& files, std::function<void(const log_event&)> tell = [](const auto&) {}) {
    auto loaded = tls_keys::load(files, std::move(tell));
    BOOST_REQUIRE_MESSAGE(loaded.has_value(), problem_of(loaded));
    return *loaded;
}

tls_files secret_in(const std::string& file) {
    std::ofstream(file) << new_tls_secret();
    return {.secret = file};
}

using maker = std::unique_ptr<transport> (*)(asio_loop&, std::shared_ptr<arrivals>,
                                             std::shared_ptr<tls_keys>, event_sink*);

// NOLINTBEGIN(performance-unnecessary-value-param): it must be a `maker`
std::unique_ptr<transport> ws_without_keys(asio_loop& run, std::shared_ptr<arrivals> arriving,
                                           std::shared_ptr<tls_keys> /*keys*/, event_sink* events) {
    return for_loopback(make_ws_transport(run, std::move(arriving), events));
}
// NOLINTEND(performance-unnecessary-value-param)

class secured_rig final : public socket_rig {
public:
    secured_rig(std::string scheme, maker make)
        : scheme_(std::move(scheme)), make_(make), keys_(keys_of(secret_in(here / "secret"))) {}
    std::unique_ptr<transport> make_transport() override {
        return make_(run, std::make_shared<arrivals>(), keys_, nullptr);
    }
    std::string free_url() override { return scheme_ + "://127.0.0.1:0"; }
    std::string deaf_url() override { return scheme_ + "://127.0.0.1:1"; }
    std::vector<std::string> malformed_urls() override {
        return {scheme_ + "://", scheme_ + "://host:port", scheme_ + "://fe80::1:7411"};
    }

    folder here;

private:
    std::string scheme_;
    maker make_;
    std::shared_ptr<tls_keys> keys_;
};

const bool tls_registered = register_link_suite(
    "tls", [] { return std::make_unique<secured_rig>("tls", make_tls_transport); });
const bool wss_registered = register_link_suite(
    "wss", [] { return std::make_unique<secured_rig>("wss", make_wss_transport); });
const bool tls_ws_registered = register_link_suite(
    "tls_in_ws", [] { return std::make_unique<secured_rig>("tls+ws", make_tls_ws_transport); });
const bool ws_registered =
    register_link_suite("ws", [] { return std::make_unique<secured_rig>("ws", ws_without_keys); });

class socket_rig_of_tls final : public socket_rig {
public:
    std::unique_ptr<transport> make_transport() override { return nullptr; }
    std::string free_url() override { return scheme + "://127.0.0.1:0"; }
    std::string deaf_url() override { return {}; }
    std::vector<std::string> malformed_urls() override { return {}; }

    std::string scheme = "tls";
};

struct noted_events : event_sink {
    void on(const log_event& event) override { all += event.what + " " + event.text + "\n"; }
    std::string all;
};

// What both sides say when `dialing` meets `listening`. Empty if they let each other in.
struct said {
    std::string there; // by the listener
    std::string here;
};
said meeting(socket_rig& rig, transport& listening, transport& dialing, noted_events& events,
             const std::string& scheme) {
    said out;
    std::unique_ptr<recorded_link> accepted;
    std::unique_ptr<recorded_link> dialed;
    auto accepting = listening.listen(rig.free_url(), [&](std::unique_ptr<link> fresh) {
        accepted = std::make_unique<recorded_link>(std::move(fresh));
        accepted->start();
    });
    BOOST_REQUIRE_MESSAGE(accepting.has_value(), problem_of(accepting));
    std::string url = scheme + (*accepting)->url().substr((*accepting)->url().find(':'));
    dialing.dial(url, patient_ms, [&](result<std::unique_ptr<link>> outcome) {
        if (outcome) {
            dialed = std::make_unique<recorded_link>(std::move(*outcome));
            dialed->start();
        } else {
            out.here = outcome.error().detail;
        }
    });
    turn_until(rig, [&] {
        if (accepted && dialed && accepted->closed.empty() && dialed->closed.empty()) return true;
        if (dialed && !dialed->closed.empty()) out.here = dialed->closed.front().detail;
        out.there = events.all;
        if (accepted && !accepted->closed.empty()) out.there = accepted->closed.front().detail;
        return !out.here.empty() && !out.there.empty();
    });
    return out;
}

void check_contains(const std::string& text, const std::string& part) {
    BOOST_TEST(text.find(part) != std::string::npos, "'" << text << "' lacks '" << part << "'");
}

} // namespace

BOOST_AUTO_TEST_SUITE(tls_links)

BOOST_AUTO_TEST_CASE(each_reason_for_a_refusal_is_told_on_both_sides) {
    folder here;
    authority ours("our authority");
    authority others("another authority");
    long revoked = ours.issue(here / "revoked.pem", "oslo", -1, 1);
    ours.issue(here / "good.pem", "berlin", -1, 1);
    ours.issue(here / "expired.pem", "oslo", -3, -2);
    ours.issue(here / "early.pem", "oslo", 2, 3);
    others.issue(here / "stranger.pem", "oslo", -1, 1);
    ours.publish(here / "ca.pem", revoked);
    others.publish(here / "others.pem");

    struct refused {
        const char* who;
        const char* there;
        const char* here;
    };
    // Who dials trusts whom it dials, so that each reason stands alone.
    for (const refused& each :
         {refused{"expired.pem", "its certificate for 'oslo' expired at 20", "it expired"},
          {"early.pem", "its certificate for 'oslo' is not valid before 20", "not valid yet"},
          {"revoked.pem", "its certificate for 'oslo' was revoked", "it was revoked"},
          {"stranger.pem", "certificates of one authority", "trusts another authority"}}) {
        BOOST_TEST_CONTEXT(each.who) {
            socket_rig_of_tls rig;
            noted_events events;
            auto listening = make_tls_transport(
                rig.run, std::make_shared<arrivals>(),
                keys_of({.cert = here / "good.pem", .ca = here / "ca.pem"}), &events);
            auto dialing =
                make_tls_transport(rig.run, std::make_shared<arrivals>(),
                                   keys_of({.cert = here / each.who, .ca = here / "ca.pem"}));
            said both = meeting(rig, *listening, *dialing, events, "tls");
            check_contains(both.there, each.there);
            check_contains(both.there, "from 127.0.0.1:");
            check_contains(both.here, each.here);
        }
    }
}

BOOST_AUTO_TEST_CASE(who_is_dialed_is_refused_for_the_same_reasons) {
    folder here;
    authority ours("our authority");
    ours.issue(here / "good.pem", "berlin", -1, 1);
    ours.issue(here / "expired.pem", "oslo", -3, -2);
    ours.publish(here / "ca.pem");
    socket_rig_of_tls rig;
    noted_events events;
    auto listening =
        make_tls_transport(rig.run, std::make_shared<arrivals>(),
                           keys_of({.cert = here / "expired.pem", .ca = here / "ca.pem"}), &events);
    auto dialing = make_tls_transport(rig.run, std::make_shared<arrivals>(),
                                      keys_of({.cert = here / "good.pem", .ca = here / "ca.pem"}));
    said both = meeting(rig, *listening, *dialing, events, "tls");
    check_contains(both.here, "its certificate for 'oslo' expired at 20");
    check_contains(both.there, "it expired");
}

BOOST_AUTO_TEST_CASE(two_secrets_and_two_schemes_are_told_apart) {
    folder here;
    socket_rig_of_tls rig;
    auto arriving = std::make_shared<arrivals>();
    auto ours = keys_of(secret_in(here / "ours"));
    auto theirs = keys_of(secret_in(here / "theirs"));
    authority some("an authority");
    some.issue(here / "some.pem", "oslo", -1, 1);
    some.publish(here / "ca.pem");
    auto certified = keys_of({.cert = here / "some.pem", .ca = here / "ca.pem"});
    for (const auto& other : {theirs, certified}) {
        noted_events events;
        auto listening = make_tls_transport(rig.run, arriving, ours, &events);
        auto dialing = make_tls_transport(rig.run, arriving, other);
        said both = meeting(rig, *listening, *dialing, events, "tls");
        check_contains(both.there + both.here, "same secret");
        check_contains(both.here + both.there, "another secret");
    }
    noted_events events;
    auto tcp = for_loopback(make_tcp_transport(rig.run, arriving, &events));
    auto tls = make_tls_transport(rig.run, arriving, ours, &events);
    auto ws = for_loopback(make_ws_transport(rig.run, arriving, &events));
    auto wss = make_wss_transport(rig.run, arriving, ours, &events);
    {
        said both = meeting(rig, *tls, *tcp, events, "tcp"); // waits for a greeting, as members do
        check_contains(both.there, "a member that dials tcp: by mistake");
        check_contains(both.here, "speaks TLS");
    }
    events.all.clear();
    {
        rig.scheme = "tcp";
        said both = meeting(rig, *tcp, *tls, events, "tls");
        check_contains(both.there, "speaks TLS");
        check_contains(both.here, "speaks no TLS");
    }
    events.all.clear();
    {
        rig.scheme = "ws";
        said both = meeting(rig, *ws, *wss, events, "wss");
        check_contains(both.there, "the scheme of its URL must be the same as here");
        check_contains(both.here, "speaks no TLS");
    }
}

// What a program that is no member can do: an old TLS, or none, or no certificate.
BOOST_AUTO_TEST_CASE(strangers_are_refused_with_a_reason) {
    folder here;
    socket_rig_of_tls rig;
    noted_events events;
    auto listening = make_tls_transport(rig.run, std::make_shared<arrivals>(),
                                        keys_of(secret_in(here / "secret")), &events);
    auto accepting = listening->listen(
        "tls://127.0.0.1:0", [](const std::unique_ptr<link>&) { BOOST_ERROR("it was let in"); });
    BOOST_REQUIRE(accepting.has_value());
    std::string url = (*accepting)->url();
    auto port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
    auto dial = [&](int version) {
        boost::system::error_code failure;
        std::thread client([&] {
            net::io_context context;
            net::ssl::context how(net::ssl::context::tls_client);
            SSL_CTX_set_max_proto_version(how.native_handle(), version);
            net::ssl::stream<net::ip::tcp::socket> stream(context, how);
            stream.next_layer().connect({net::ip::address_v4::loopback(), port}, failure);
            stream.handshake(net::ssl::stream_base::client, failure);
            std::array<char, 1> one{};
            if (!failure) stream.read_some(net::buffer(one), failure);
        });
        std::string before = events.all;
        turn_until(rig, [&] { return events.all != before; });
        client.join();
        BOOST_TEST(failure.failed()); // Boost.Test is for one thread
    };
    dial(TLS1_2_VERSION);
    check_contains(events.all, "speaks TLS 1.2 or older");
    dial(TLS1_3_VERSION);
    check_contains(events.all, "showed no certificate");
    std::thread client([&] {
        net::io_context context;
        net::ip::tcp::socket socket(context);
        socket.connect({net::ip::address_v4::loopback(), port});
        net::write(socket, net::buffer(std::string("GET / HTTP/1.1\r\nHost: x\r\n\r\n")));
        std::array<char, 100> some{};
        boost::system::error_code ended;
        while (!ended) socket.read_some(net::buffer(some), ended);
    });
    turn_until(rig, [&] { return events.all.find("speaks HTTP") != std::string::npos; });
    client.join();
}

BOOST_AUTO_TEST_CASE(the_next_connection_resumes_the_session) {
    folder here;
    socket_rig_of_tls rig;
    auto keys = keys_of(secret_in(here / "secret"));
    auto both = make_tls_transport(rig.run, std::make_shared<arrivals>(), keys, nullptr);
    std::unique_ptr<recorded_link> accepted;
    auto accepting = both->listen(rig.free_url(), [&](std::unique_ptr<link> fresh) {
        fresh->send(bytes(1));
        accepted = std::make_unique<recorded_link>(std::move(fresh));
        accepted->start();
    });
    for (int round = 0; round < 3; ++round) {
        std::unique_ptr<recorded_link> dialed;
        both->dial(accepting.value()->url(), patient_ms, [&](result<std::unique_ptr<link>> made) {
            dialed = std::make_unique<recorded_link>(std::move(made.value()));
            dialed->start();
        });
        turn_until(rig, [&] { return dialed && !dialed->frames.empty(); });
        BOOST_TEST((SSL_CTX_sess_hits(keys->for_links().get()) >= 2L * round));
    }
}

BOOST_AUTO_TEST_CASE(changed_files_count_for_the_next_connection) {
    folder here;
    authority ours("our authority");
    ours.issue(here / "cert.pem", "berlin", -3, -2);
    ours.publish(here / "ca.pem");
    std::string told;
    auto keys = keys_of({.cert = here / "cert.pem", .ca = here / "ca.pem"},
                        [&](const log_event& event) { told = event.what; });
    auto before = keys->for_links();
    auto ends = keys->ends_ms();
    std::ofstream(here / "cert.pem") << "half a file";
    auto look = [&](const std::string& wanted) {
        for (int i = 0; i < 100 && told != wanted; ++i) {
            (void)keys->for_links();
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
        BOOST_TEST(told == wanted);
    };
    look("tls.not_reloaded");
    BOOST_TEST((keys->for_links() == before));
    ours.issue(here / "cert.pem", "berlin", -1, 1);
    look("tls.reloaded");
    BOOST_TEST((keys->for_links() != before));
    BOOST_TEST(*keys->ends_ms() > *ends);
}

BOOST_AUTO_TEST_CASE(files_are_read_as_people_save_them) {
    folder here;
    std::string secret = new_tls_secret();
    secret.pop_back();
    std::ofstream(here / "plain") << secret;
    std::ofstream(here / "windows") << "\xEF\xBB\xBF" << secret << "\r\n\r\n";
    std::ofstream(here / "other") << new_tls_secret();
    std::string pin = keys_of({.secret = here / "plain"})->pin();
    BOOST_TEST(pin.size() == 32U);
    BOOST_TEST(keys_of({.secret = here / "windows"})->pin() == pin);
    BOOST_TEST(keys_of({.secret = here / "other"})->pin() != pin);

    authority ours("our authority");
    ours.issue(here / "one.pem", "berlin", -1, 1);
    ours.issue(here / "two.pem", "berlin", -1, 1);
    std::ofstream(here / "short") << "hunter2\n";
    std::ofstream(here / "utf16", std::ios::binary) << std::string_view("\xFF\xFEw\0e\0f\0t\0", 10);
    struct wrong {
        tls_files files;
        const char* told;
    };
    for (const wrong& each :
         {wrong{{.secret = here / "nowhere"}, "cannot be read"},
          {{.secret = here / "short"}, "'weft secret new FILE' makes one"},
          {{.secret = here / "utf16"}, "UTF-16"},
          {{.secret = here / "one.pem"}, "--tls-cert"},
          {{.cert = here / "plain"}, "it is not PEM"},
          {{.cert = here / "one.pem", .key = here / "two.pem"}, "give the key of this certificate"},
          {{.secret = here / "plain", .cert = here / "one.pem"}, "use only one of them"}}) {
        auto loaded = tls_keys::load(each.files, [](const auto&) {});
        BOOST_REQUIRE(!loaded);
        check_contains(loaded.error().detail, each.told);
    }
}

BOOST_AUTO_TEST_CASE(without_keys_every_url_says_how_to_get_some) {
    socket_rig_of_tls rig;
    auto none = make_tls_transport(rig.run, std::make_shared<arrivals>(), nullptr);
    check_contains(none->check("tls://oslo:7411").error().detail, "weft secret new");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
