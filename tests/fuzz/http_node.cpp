#include "tests/fuzz/http_node.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cstdlib>
#include <cstring>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace weft::fuzz {
namespace {

// A client's socket that never waits.
class client_socket {
public:
    explicit client_socket(const std::string& path) : fd_(::socket(AF_UNIX, SOCK_STREAM, 0)) {
        sockaddr_un to{};
        to.sun_family = AF_UNIX;
        std::memcpy(to.sun_path, path.data(), std::min(path.size(), sizeof to.sun_path - 1));
        connected_ = ::connect(fd_, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
    }
    explicit client_socket(int port) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(static_cast<std::uint16_t>(port));
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        connected_ = ::connect(fd_, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
    }
    client_socket(const client_socket&) = delete;
    client_socket& operator=(const client_socket&) = delete;
    ~client_socket() { ::close(fd_); }

    [[nodiscard]] bool connected() const { return connected_; }
    // Sends what fits, and ends the stream behind the last of it.
    void send_some(std::string_view& left) {
        if (left.empty()) return;
        ssize_t size = ::send(fd_, left.data(), left.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (size > 0) left.remove_prefix(static_cast<std::size_t>(size));
        if (left.empty()) ::shutdown(fd_, SHUT_WR);
    }
    // False once the server has ended the connection.
    [[nodiscard]] bool receive(std::string& into) const {
        char part[16'384];
        ssize_t size = 0;
        while ((size = ::recv(fd_, part, sizeof part, MSG_DONTWAIT)) > 0)
            into.append(part, static_cast<std::size_t>(size));
        return size < 0 && errno == EAGAIN;
    }

private:
    int fd_;
    bool connected_ = false;
};

} // namespace

http_node::http_node() : world_({.seed = 1}), store_(world_.timeline(), 1) {
    sim::host& one = world_.add("a", {"b"}); // b is never there
    one.set_archive(store_.environment());   // so no address in a request is reached
    WEFT_CHECK(one.start().has_value());
    routes_ = std::make_unique<api>(*one);
    routes_->check_runbook = [](const runbook&) { return result<void>(); };
    WEFT_CHECK(::mkdtemp(place_.data()) != nullptr);
    http_server::places where{place_ + "/control"};
    where.tcp = where.probe = "127.0.0.1:0";
    where.threads = false;
    where.on_event = [this](const log_event& event) { events_.push_back(event); };
    auto opened = http_server::open(*routes_, where);
    WEFT_CHECK(opened.has_value());
    server_ = std::move(*opened);
}

http_node::~http_node() {
    (void)world_.at("a").stop();
    server_.reset();
    ::rmdir(place_.c_str());
}

std::string http_node::talk(entrance by, std::string_view request) {
    std::string url = by == entrance::probe ? server_->probe_url() : server_->tcp_url();
    client_socket client = by == entrance::control
                               ? client_socket(place_ + "/control")
                               : client_socket(std::atoi(url.substr(url.rfind(':') + 1).c_str()));
    std::string answers;
    bool lives = client.connected();
    // What waits for the disk is done soon; what waits for other members, when it times out.
    for (int turn = 0; lives && turn < 1'000; ++turn) {
        client.send_some(request);
        server_->run_ready();
        world_.run_ms(turn < 500 ? 1 : 100);
        server_->run_ready();
        lives = client.receive(answers);
    }
    hangs_ = lives;
    WEFT_CHECK(!world_.at("a").failed());
    world_.at("a").check_invariants();
    return answers;
}

} // namespace weft::fuzz
