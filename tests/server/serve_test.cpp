// weft::serve in an application. tests/node/ has what the servers answer.
#include "server/serve.hpp"
#include "tests/forked.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <array>
#include <filesystem>
#include <future>
#include <latch>
#include <stdexcept>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>

namespace weft {
namespace {

// Sends a request to a Unix socket.
class socket_client {
public:
    socket_client(const std::string& path, const std::string& request) {
        sockaddr_un to{AF_UNIX, {}};
        path.copy(to.sun_path, sizeof to.sun_path - 1);
        timeval patience{120, 0};
        BOOST_REQUIRE(::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) ==
                      0);
        BOOST_REQUIRE(::connect(socket_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
        BOOST_REQUIRE(::write(socket_, request.data(), request.size()) == std::ssize(request));
    }
    socket_client(const socket_client&) = delete;
    ~socket_client() { ::close(socket_); }

    // Reads until that text comes. False if the connection ends before, or stays silent.
    [[nodiscard]] bool reads(std::string_view text) const {
        std::array<char, 4'096> part{};
        for (std::string all; all.find(text) == all.npos;) {
            auto size = ::read(socket_, part.data(), part.size());
            if (size <= 0) return false;
            all.append(part.data(), static_cast<std::size_t>(size));
        }
        return true;
    }

private:
    int socket_ = ::socket(AF_UNIX, SOCK_STREAM, 0);
};

struct served_replica : temporary_directory {
    [[nodiscard]] socket_client ask(const std::string& line) const {
        return {control, line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"};
    }
    [[nodiscard]] socket_client post(const std::string& target, const std::string& body) const {
        return {control, "POST " + target +
                             " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" +
                             "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body};
    }
    // The server reads from its connections in turn, so after these probes it has also read what was sent
    // before them.
    [[nodiscard]] bool answers_probes() const {
        for (int round = 0; round < 200; ++round) {
            if (!ask("GET /livez").reads("HTTP/1.1")) return false;
        }
        return true;
    }

    std::string control = path + "/a/control.sock";
    durable_replica r = open_replica(path + "/a", {.name = "a"}).value();
};

// Keeps a transaction open, so that other writes last until this object ends.
class open_transaction {
public:
    explicit open_transaction(replica& at)
        : thread_([this, &at] {
              (void)at.transact([this](transaction&) {
                  begun_.count_down();
                  ended_.wait();
                  return result<void>();
              });
          }) {
        begun_.wait();
    }
    open_transaction(const open_transaction&) = delete;
    ~open_transaction() { ended_.count_down(); }

private:
    std::latch begun_{1};
    std::latch ended_{1};
    std::jthread thread_;
};

bool is_refused(const result<servers>& outcome, errc code, std::string_view text) {
    return !outcome && outcome.error().code == code &&
           outcome.error().detail.find(text) != std::string::npos;
}

BOOST_FIXTURE_TEST_SUITE(serving, served_replica)

BOOST_AUTO_TEST_CASE(an_open_address_without_tls_is_refused) {
    BOOST_TEST(is_refused(serve(r, {.http = "0.0.0.0:0"}), errc::invalid_argument, "needs TLS"));
    BOOST_TEST(is_refused(serve(r, {.redis = {"0.0.0.0:0"}}), errc::invalid_argument, "needs TLS"));
    BOOST_TEST(!std::filesystem::exists(control));
}

BOOST_AUTO_TEST_CASE(an_area_and_a_closed_replica_are_refused) {
    replica area = r->area("shop");
    BOOST_TEST(is_refused(serve(area), errc::invalid_argument, "shop"));
    BOOST_REQUIRE(r->close());
    BOOST_TEST(is_refused(serve(r), errc::closed, "closed"));
}

BOOST_AUTO_TEST_CASE(no_control_socket_is_made_in_another_directory_of_that_path) {
    std::filesystem::rename(path + "/a", path + "/moved");
    std::filesystem::create_directory(path + "/a");
    BOOST_TEST(is_refused(serve(r), errc::not_found, "moved or replaced"));
}

BOOST_AUTO_TEST_CASE(other_servers_and_a_forked_child_leave_the_control_socket_alone) {
    std::optional<servers> admin = serve(r).value();
    BOOST_TEST(is_refused(serve(r), errc::io_failed, "already"));
    BOOST_TEST(
        serve(r, {.control_socket = false, .http = "127.0.0.1:0"}).value().control_path().empty());
    BOOST_TEST(tests::holds_in_child([&] {
        admin.reset();
        return !serve(r);
    }));
    BOOST_TEST(ask("GET /livez").reads("200 OK"));
}

BOOST_AUTO_TEST_CASE(what_the_application_does_not_offer_is_refused) {
    auto admin = serve(r).value();
    BOOST_TEST(ask("POST /v1/stop").reads("stops with its program"));
    BOOST_TEST(ask("POST /v1/reload").reads("no configuration"));
    BOOST_TEST(ask("POST /v1/dr").reads("--here"));
}

BOOST_AUTO_TEST_CASE(a_hook_that_throws_is_named) {
    std::promise<std::string> reported;
    r = open_replica(path + "/b", {.name = "b"}, [&](const log_event& event) {
            if (event.text.starts_with("on_stop")) reported.set_value(event.what);
        }).value();
    control = path + "/b/control.sock";
    auto admin =
        serve(r, {.on_stop = [](const stop_request&) { throw std::runtime_error("busy"); },
                  .on_reload = []() -> result<reloaded> { throw std::runtime_error("no file"); }})
            .value();
    BOOST_TEST(ask("POST /v1/reload").reads("on_reload of the application threw an exception: no"));
    BOOST_TEST(ask("POST /v1/stop").reads("stopping"));
    BOOST_TEST(reported.get_future().get() == "callback.threw");
    BOOST_TEST(r->close().has_value());
}

BOOST_AUTO_TEST_CASE(a_check_of_the_application_decides_whether_it_is_ready) {
    auto broken = []() -> result<void> { return fail(errc::unreachable, "no paper"); };
    auto admin =
        serve(r, {.checks = {{.name = "printer", .look = broken, .needed = true}}}).value();
    while (!ask("GET /health").reads("no paper")) std::this_thread::yield();
    BOOST_TEST(ask("GET /readyz").reads(" 503 "));
}

BOOST_AUTO_TEST_CASE(a_long_write_holds_later_requests_but_no_probe) {
    auto admin = serve(r).value();
    std::string large = R"([{"op":"set","key":"ops","value":"written"}])" +
                        std::string(limits::http_large_body_bytes, ' ');
    for (const auto& [route, body] : {std::pair<std::string, std::string>("ops", large),
                                      {"import", R"({"id":"import","v":"written"})"}}) {
        std::optional<open_transaction> held(*r);
        socket_client writer = post("/v1/" + route, body);
        BOOST_REQUIRE(answers_probes());
        socket_client reader = ask("GET /v1/objects/" + route);
        BOOST_REQUIRE(answers_probes());
        held.reset();
        BOOST_TEST(writer.reads("200 OK"));
        BOOST_TEST(reader.reads("written"));
    }
}

BOOST_AUTO_TEST_CASE(servers_end_while_requests_wait_behind_a_long_write) {
    std::optional<servers> admin = serve(r).value();
    std::jthread ending;
    std::optional<open_transaction> held(*r);
    socket_client writer = post("/v1/import", R"({"id":"k","v":1})");
    BOOST_REQUIRE(answers_probes());
    socket_client reader = ask("GET /v1/objects/k");
    BOOST_REQUIRE(answers_probes());
    ending = std::jthread([&] { admin.reset(); });
    while (std::filesystem::exists(control)) std::this_thread::yield();
    held.reset();
    ending.join();
    BOOST_TEST(!reader.reads("HTTP/1.1"));
    BOOST_TEST(r->counter("n").increment().has_value());
}

BOOST_AUTO_TEST_CASE(the_replica_outlives_servers_whose_clients_wait) {
    r = open_replica(path + "/b", {.name = "b", .peers = {"inproc:away"}, .new_cluster = true})
            .value();
    control = path + "/b/control.sock";
    auto meet = [&] {
        auto other = open_replica(path + "/c", {.name = "c", .listen = {"inproc:away"}}).value();
        r->network_changed();
        r->counter("n").increment().value();
        r->last_commit()->wait(ack_level::replicated(2)).value();
        return other;
    };
    meet();
    for (std::string key : {"first", "second"}) {
        std::optional<servers> admin =
            serve(r, {.redis = {path + "/redis", "", "replicated=2"}}).value();
        socket_client watcher = ask("GET /v1/watch");
        BOOST_REQUIRE(watcher.reads("200 OK"));
        socket_client writer(path + "/redis", "SET " + key + " 1\r\n");
        while (r->keys(key).value().empty()) std::this_thread::yield();
        admin.reset();
        BOOST_TEST(!std::filesystem::exists(control));
        BOOST_TEST(meet()->keys(key).value().size() == 1U);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
