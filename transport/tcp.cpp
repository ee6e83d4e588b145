#include "transport/tcp.hpp"

#include "base/descriptors.hpp"
#include "base/first_directory.hpp"
#include "base/limits.hpp"
#include "base/system/paths.hpp"
#include "transport/handshake_watch.hpp"
#include "transport/http_proxy.hpp"
#include "transport/name_lookup.hpp"
#include "transport/own_listener.hpp"
#include "transport/registry.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_acceptor.hpp"
#include "transport/stream_link.hpp"
#include "transport/stream_upgrade.hpp"
#include "transport/stream_url.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <filesystem>
#include <optional>
#include <set>
#include <tuple>

namespace weft {
namespace {

namespace net = boost::asio;
using boost::system::error_code;
using stream = net::generic::stream_protocol;
using milliseconds = std::chrono::milliseconds;
using link_handler = stream_acceptor::link_handler;
constexpr std::uint32_t name_ms_max = 3'000; // a start waits so long for a name
using dial_handler = std::function<void(result<std::unique_ptr<link>>)>;

// ---- Addresses -------------------------------------------------------------------------------

// The address as it stands, without asking anybody; nothing if it is a name.
std::optional<net::ip::tcp::endpoint> literal(const host_and_port& where) {
    error_code is_a_name;
    auto address = net::ip::make_address(where.host, is_a_name);
    if (is_a_name) return std::nullopt;
    return net::ip::tcp::endpoint(address, where.port);
}

// ---- Listening -------------------------------------------------------------------------------

class tcp_listener final : public listener {
public:
    tcp_listener(std::vector<std::shared_ptr<stream_acceptor>> accepting, std::string url)
        : accepting_(std::move(accepting)), url_(std::move(url)) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~tcp_listener() override {
        for (const auto& one : accepting_) one->close();
    }
    std::string url() const override { return url_; }

private:
    std::vector<std::shared_ptr<stream_acceptor>> accepting_; // one for each address
    std::string url_;
};

// Listens at all these addresses, at one port. Addresses that this machine does not have are left out. If it
// has none of them, the sockets are bound anyway, because it may get them later.
error_code open_all(const std::vector<net::ip::tcp::endpoint>& at, std::uint16_t port,
                    const std::function<std::shared_ptr<stream_acceptor>()>& fresh,
                    std::vector<std::shared_ptr<stream_acceptor>>& open) {
    error_code failure;
    for (bool early : {false, true}) {
        open.clear();
        for (const auto& each : at) {
            auto one = fresh();
            failure = one->open(net::ip::tcp::endpoint(each.address(), port), early);
            if (failure == net::error::address_in_use) return failure;
            if (failure) continue;
            port = one->port();
            open.push_back(std::move(one));
        }
        if (!open.empty()) return {};
        if (failure != boost::system::errc::address_not_available) return failure;
    }
    return failure;
}

error refused(const std::string& where, const error_code& why, std::uint16_t port,
              const std::string& path = {}) {
    return {errc::io_failed, "listen at " + where + ": " + why.message() +
                                 remedy_of_unheard(why.value(), port, path)};
}

// Listens at a name once its address is known: the name server may start after this node.
class late_listener : public std::enable_shared_from_this<late_listener> {
public:
    late_listener(net::io_context& context, std::string url, host_and_port where,
                  event_sink* events, std::function<std::shared_ptr<stream_acceptor>()> fresh,
                  link_handler on_link)
        : url_(std::move(url)), where_(std::move(where)), events_(events), fresh_(std::move(fresh)),
          on_link_(std::move(on_link)), names_(context, true), pause_(context) {}

    void begin(const std::string& problem) {
        report(severity::warning, "listen.name_unknown",
               problem + ". The node runs, and listens there once the name has an address");
        poll_later();
    }
    void close() {
        closed_ = true;
        pause_.cancel();
        for (const auto& one : open_) one->close();
    }

private:
    void report(severity level, const char* what, const std::string& text) {
        if (text == reported_ || events_ == nullptr) return;
        reported_ = text;
        events_->on({level, what, url_ + ": " + text});
    }
    void poll_later() {
        pause_.expires_after(address_poll_interval);
        pause_.async_wait([self = shared_from_this()](error_code cancelled) {
            if (cancelled || self->closed_) return;
            self->names_.ask(self->where_.host, self->where_.port,
                             [weak = self->weak_from_this()](const found_addresses& found) {
                                 if (auto held = weak.lock()) held->listen(found);
                             });
        });
    }
    void listen(const found_addresses& found) {
        if (closed_) return;
        if (found.at.empty()) return poll_later();
        if (error_code failure = open_all(found.at, where_.port, fresh_, open_)) {
            report(severity::error, "listen.refused", refused(url_, failure, where_.port).detail);
            return poll_later();
        }
        for (const auto& one : open_) one->start(url_, on_link_);
        report(severity::info, "listen.name_known", "the name has an address now");
    }

    std::string url_;
    host_and_port where_;
    event_sink* events_;
    std::function<std::shared_ptr<stream_acceptor>()> fresh_;
    link_handler on_link_;
    name_lookup names_;
    net::steady_timer pause_;
    std::vector<std::shared_ptr<stream_acceptor>> open_;
    std::string reported_;
    bool closed_ = false;
};

class listener_by_name final : public listener {
public:
    listener_by_name(std::shared_ptr<late_listener> late, std::string url)
        : late_(std::move(late)), url_(std::move(url)) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~listener_by_name() override { late_->close(); }
    std::string url() const override { return url_; }

private:
    std::shared_ptr<late_listener> late_;
    std::string url_;
};

class unix_listener final : public listener {
public:
    unix_listener(std::shared_ptr<stream_acceptor> accepting, std::string path)
        : accepting_(std::move(accepting)), path_(std::move(path)) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~unix_listener() override {
        std::error_code ignored;
        // Before closing, so that a successor's file stays.
        std::filesystem::remove(native_path(home_.resolve(path_)), ignored);
        accepting_->close();
    }
    std::string url() const override { return "unix:" + path_; }

private:
    std::shared_ptr<stream_acceptor> accepting_;
    std::string path_;
    first_directory home_;
};

// ---- Dialing ---------------------------------------------------------------------------------

class dial_attempt : public std::enable_shared_from_this<dial_attempt> {
public:
    dial_attempt(net::io_context& context, std::string url, std::uint32_t timeout_ms,
                 dial_handler done, stream_upgrade upgrade)
        : url_(std::move(url)), timeout_ms_(timeout_ms), done_(std::move(done)),
          upgrade_(std::move(upgrade)), socket_(context), deadline_(context),
          address_deadline_(context) {}

    // The address that `start` gets is that of this proxy.
    void go_through(const http_proxy& proxy) {
        advice_ = "; check the proxy " + url_of("http", proxy.at.host, proxy.at.port);
        upgrade_ = [credentials = proxy.credentials,
                    inside = upgrade_](std::unique_ptr<byte_stream> raw, std::string dialed) {
            return begin_tunnel(std::move(raw), std::move(dialed), credentials, inside);
        };
    }

    // Either `refuse` or one `start` is called, once.
    void refuse(error why) {
        net::post(socket_.get_executor(),
                  [self = shared_from_this(), why = std::move(why)] { self->finish(fail(why)); });
    }
    void start(std::vector<stream::endpoint> at, std::shared_ptr<stream_links> shared) {
        limit_time();
        go(std::move(at), std::move(shared));
    }
    void start(const host_and_port& name, name_lookup& names,
               std::shared_ptr<stream_links> shared) {
        limit_time();
        names.ask(name.host, name.port,
                  [self = shared_from_this(), shared = std::move(shared)](const auto& found) {
                      if (self->over()) return;
                      if (found.at.empty()) return self->unreachable(found.problem);
                      self->go(std::vector<stream::endpoint>(found.at.begin(), found.at.end()),
                               shared);
                  });
    }

    void cancel() {
        error_code ignored;
        done_ = nullptr;
        socket_.close(ignored);
        if (greeting_ != nullptr) greeting_->close(ignored);
        deadline_.cancel();
        address_deadline_.cancel();
    }

    [[nodiscard]] bool over() const { return !done_; }

private:
    void limit_time() {
        deadline_.expires_after(milliseconds(timeout_ms_));
        deadline_.async_wait([self = shared_from_this()](error_code cancelled) {
            if (cancelled) return;
            self->unreachable("no " + std::string(self->has_addresses_ ? "answer" : "address") +
                              " within " + std::to_string(self->timeout_ms_) + " ms");
        });
    }

    void go(std::vector<stream::endpoint> at, std::shared_ptr<stream_links> shared) {
        has_addresses_ = true;
        net::co_spawn(socket_.get_executor(),
                      connect(shared_from_this(), std::move(at), std::move(shared)), rethrow);
    }

    net::awaitable<void> connect(std::shared_ptr<dial_attempt> self,
                                 std::vector<stream::endpoint> at,
                                 std::shared_ptr<stream_links> shared) {
        std::string why;
        // One address that swallows everything must not use up the time of the others.
        milliseconds each(timeout_ms_ / std::max<std::size_t>(at.size(), 1));
        for (const stream::endpoint& there : at) {
            if (over()) co_return;
            address_deadline_.expires_after(each);
            address_deadline_.async_wait([self](error_code cancelled) {
                error_code ignored;
                if (!cancelled) self->socket_.close(ignored);
            });
            error_code failure = open_socket(socket_, there.protocol());
            if (!failure && !leaves_free(descriptor_of(socket_), limits::files_for_disk))
                failure = net::error::no_descriptors;
            if (!failure) std::tie(failure) = co_await socket_.async_connect(there, no_throw);
            if (over()) co_return;
            if (!failure && !is_connected_to_itself()) {
                address_deadline_.cancel();
                deadline_.cancel();
                auto made = co_await upgrade();
                if (over()) co_return;
                if (made) {
                    finish(make_stream_link(std::move(*made), url_, std::move(shared), nullptr));
                } else {
                    finish(fail(made.error().code, url_ + ": " + made.error().detail));
                }
                co_return;
            }
            if (failure == net::error::access_denied && there.protocol().family() == AF_UNIX) {
                finish(fail(errc::unreachable, url_ + ": this user may not open that socket"));
                co_return;
            }
            why = failure ? failure.message() : "nobody listens there";
            error_code ignored;
            socket_.close(ignored);
        }
        unreachable(why);
    }

    // Builds the layers of the scheme on the connected socket.
    net::awaitable<result<std::unique_ptr<byte_stream>>> upgrade() {
        if (!upgrade_) co_return std::make_unique<plain_stream>(std::move(socket_));
        auto give_up = [this](byte_stream& /*slow*/, const std::string& why) {
            finish(fail(errc::unreachable,
                        url_ + ": " + why + "; the peer, a proxy or the network is too slow"));
        };
        handshake_watch watch(std::make_unique<plain_stream>(std::move(socket_)),
                              milliseconds(timeout_ms_), give_up);
        std::unique_ptr<byte_stream> raw = watch.stream();
        greeting_ = &raw->socket();
        auto made = co_await upgrade_(std::move(raw), url_);
        greeting_ = nullptr;
        if (!made && made.error().code != errc::unauthenticated)
            made.error().code = errc::unreachable;
        co_return made;
    }

    // TCP connects a socket to itself if the kernel picks the dialed port of this machine for it.
    [[nodiscard]] bool is_connected_to_itself() const {
        error_code gone;
        return socket_.local_endpoint(gone) == socket_.remote_endpoint(gone);
    }

    void unreachable(const std::string& why) {
        finish(fail(errc::unreachable, url_ + ": " + why + advice_));
    }

    void finish(result<std::unique_ptr<link>> outcome) {
        auto done = std::exchange(done_, nullptr);
        if (!done) return;
        cancel();
        done(std::move(outcome));
    }

    std::string url_;
    std::string advice_ = "; check the address and that the peer listens there";
    std::uint32_t timeout_ms_;
    dial_handler done_;
    stream_upgrade upgrade_;
    stream::socket socket_;
    stream::socket* greeting_ = nullptr; // the connected socket, while it is upgraded
    bool has_addresses_ = false;         // its addresses are known
    net::steady_timer deadline_;         // until a connection is made
    net::steady_timer address_deadline_; // for one address
};

class stream_transport : public transport {
public:
    stream_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events,
                     stream_upgrade upgrade = nullptr)
        : context_(context_of(event_loop)), shared_(std::make_shared<stream_links>()),
          upgrade_(std::move(upgrade)) {
        shared_->arriving = std::move(arriving);
        shared_->events = events;
    }
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~stream_transport() override {
        for (const auto& one : attempts_) one->cancel();
    }

protected:
    std::shared_ptr<dial_attempt> begin(std::string_view url, std::uint32_t timeout_ms,
                                        dial_handler done) {
        std::erase_if(attempts_, [](const auto& one) { return one->over(); });
        return *attempts_
                    .insert(std::make_shared<dial_attempt>(context_, std::string(url), timeout_ms,
                                                           std::move(done), upgrade_))
                    .first;
    }

    net::io_context& context_;
    std::shared_ptr<stream_links> shared_;
    stream_upgrade upgrade_; // null where frames begin at once

private:
    std::set<std::shared_ptr<dial_attempt>> attempts_;
};

class tcp_transport final : public stream_transport {
public:
    tcp_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events,
                  std::string scheme = "tcp", stream_upgrade upgrade = nullptr)
        : stream_transport(event_loop, std::move(arriving), events, std::move(upgrade)),
          scheme_(std::move(scheme)) {}

    result<void> check(std::string_view url) const override {
        auto where = parse_host_and_port(url);
        if (!where) return fail(where.error());
        if (where->port != 0) return {};
        return fail(errc::invalid_argument, std::string(url) + ": nobody listens at port 0");
    }

    // Listens at all addresses of a name. The caller waits for the look-up, because listening happens at
    // start-up. If the name server does not answer yet, it is asked again later.
    result<std::unique_ptr<listener>> listen(std::string_view url, link_handler on_link) override {
        auto where = parse_host_and_port(url);
        if (!where) return fail(where.error());
        if (scheme_ == "tls+wss") {
            return fail(errc::invalid_argument,
                        std::string(url) + ": this is the address of a web proxy. Advertise it, "
                                           "and listen behind it at tls+ws:");
        }
        auto address = literal(*where);
        if (address) {
            if (auto good = check_listen_address(address->address()); !good)
                return fail(errc::invalid_argument,
                            "listen at " + std::string(url) + ": " + good.error().detail);
        }
        auto fresh = [&context = context_, shared = shared_, upgrade = upgrade_] {
            return std::make_shared<stream_acceptor>(context, shared, upgrade);
        };
        found_addresses found = address
                                    ? found_addresses{{*address}, {}}
                                    : look_up_within(name_ms_max, where->host, where->port, true);
        if (found.at.empty() && found.may_come && where->port != 0) {
            std::string named = url_of(scheme_, where->host, where->port);
            auto late = std::make_shared<late_listener>(context_, named, *where, shared_->events,
                                                        fresh, std::move(on_link));
            late->begin(found.problem);
            return std::make_unique<listener_by_name>(std::move(late), std::move(named));
        }
        if (found.at.empty())
            return fail(errc::io_failed, "listen at " + std::string(url) + ": " + found.problem);
        std::vector<std::shared_ptr<stream_acceptor>> open;
        error_code failure = open_all(found.at, where->port, fresh, open);
        // A free port of one address may be taken at another.
        for (int tries = 0; tries < 20 && where->port == 0 && failure == net::error::address_in_use;
             ++tries)
            failure = open_all(found.at, 0, fresh, open);
        if (failure) return fail(refused(std::string(url), failure, where->port));
        std::string real = url_of(scheme_, where->host, open.front()->port());
        if (!trusts_local_users && !has_tls(url)) {
            for (const auto& one : open) {
                if (auto guarded = one->refuse_other_users("listen at " + real); !guarded)
                    return fail(guarded.error());
            }
        }
        for (const auto& one : open) one->start(real, on_link);
        return std::make_unique<tcp_listener>(std::move(open), std::move(real));
    }

    void dial(std::string_view url, std::uint32_t timeout_ms, dial_handler done) override {
        auto one = begin(url, timeout_ms, std::move(done));
        auto where = parse_host_and_port(url);
        if (!where) return one->refuse(where.error());
        if (proxy) {
            one->go_through(*proxy);
            where = proxy->at;
        }
        if (auto address = literal(*where)) return one->start({*address}, shared_);
        one->start(*where, names_, shared_);
    }

    std::optional<http_proxy> proxy;
    bool trusts_local_users = false;

private:
    std::string scheme_;
    name_lookup names_{context_};
};

class unix_transport final : public stream_transport {
public:
    using stream_transport::stream_transport;

    result<void> check(std::string_view url) const override {
        return is_windows ? fail(parse_unix(url).error()) : result<void>();
    }

    result<std::unique_ptr<listener>> listen(std::string_view url, link_handler on_link) override {
        auto path = parse_unix(url);
        if (!path) return fail(path.error());
        stream::endpoint where = net::local::stream_protocol::endpoint(*path);
        auto accepting = std::make_shared<stream_acceptor>(context_, shared_);
        error_code failure = accepting->open(where);
        if (failure == net::error::address_in_use && is_stale(*path, where)) {
            std::error_code ignored; // the second `open` reports it
            std::filesystem::remove(native_path(*path), ignored);
            failure = accepting->open(where);
        }
        std::error_code missing;
        if (failure == net::error::address_in_use &&
            !std::filesystem::is_socket(native_path(*path), missing))
            return fail(errc::io_failed,
                        "listen at " + std::string(url) +
                            ": a file that is no socket is there; name another path");
        if (failure) return fail(refused(std::string(url), failure, 0, *path));
        accepting->start("unix:" + *path, std::move(on_link));
        return std::make_unique<unix_listener>(std::move(accepting), *path);
    }

    void dial(std::string_view url, std::uint32_t timeout_ms, dial_handler done) override {
        auto one = begin(url, timeout_ms, std::move(done));
        auto path = parse_unix("unix:" + home_.resolve_if_left(std::string(url_rest(url))));
        if (!path) return one->refuse(path.error());
        stream::endpoint there = net::local::stream_protocol::endpoint(*path);
        one->start({there}, shared_);
    }

private:
    // A socket file that nobody answers at.
    [[nodiscard]] bool is_stale(const std::string& path, const stream::endpoint& where) const {
        std::error_code missing;
        if (!std::filesystem::is_socket(native_path(path), missing)) return false;
        stream::socket probe(context_);
        error_code failure = open_socket(probe, where.protocol());
        if (!failure) probe.non_blocking(true, failure); // a busy listener makes connect wait
        if (!failure) probe.connect(where, failure);
        return failure == net::error::connection_refused;
    }

    first_directory home_;
};

} // namespace

std::unique_ptr<transport>
make_tcp_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events) {
    return std::make_unique<tcp_transport>(event_loop, std::move(arriving), events);
}

void trust_local_users(transport& how) {
    if (auto* over_tcp = dynamic_cast<tcp_transport*>(&how)) over_tcp->trusts_local_users = true;
}

void dial_through(transport& how, const http_proxy& proxy) {
    if (auto* over_tcp = dynamic_cast<tcp_transport*>(&how)) over_tcp->proxy = proxy;
}

std::unique_ptr<transport> make_upgraded_transport(asio_loop& event_loop,
                                                   std::shared_ptr<arrivals> arriving,
                                                   event_sink* events, std::string scheme,
                                                   stream_upgrade upgrade) {
    return std::make_unique<tcp_transport>(event_loop, std::move(arriving), events,
                                           std::move(scheme), std::move(upgrade));
}

std::unique_ptr<transport>
make_unix_transport(asio_loop& event_loop, std::shared_ptr<arrivals> arriving, event_sink* events) {
    return std::make_unique<unix_transport>(event_loop, std::move(arriving), events);
}

} // namespace weft
