#include "server/redis/server.hpp"

#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "base/system/files.hpp"
#include "base/system/paths.hpp"
#include "base/system/threads.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/runtime/call_gate.hpp"
#include "server/http/api.hpp"
#include "server/http/entrance.hpp"
#include "server/redis/session.hpp"
#include "transport/stream_url.hpp"
#include "transport/tls_stream.hpp"

#include <boost/asio.hpp>

#include <random>
#include <sstream>
#include <thread>

namespace weft {
namespace net = boost::asio;
using boost::system::error_code;

namespace {
class redis_connection;
}

struct redis_server::state {
    state(replica& node, places options, ack_level level);

    [[nodiscard]] result<void> listen_by_tcp();
    [[nodiscard]] result<void> listen_at_path(const std::string& path);
    template <class Acceptor>
    net::awaitable<void> accept(Acceptor* from);
    net::awaitable<void> poll_clients();
    void run();

    places where;
    ack_level ack;
    entrance gate{"--redis"};
    refusals refused;
    std::string url;
    std::size_t buffered_bytes = 0; // of all connections
    // The read buffer that all connections share.
    std::array<char, redis_bounds::own_bytes> arriving = {};
    net::io_context context{1};
    net::thread_pool aside =
        with_signals_blocked([] { return net::thread_pool(redis_bounds::readers); });
    net::thread_pool flushing = with_signals_blocked([] { return net::thread_pool(1); });
    // Acknowledgements may come after the server is gone.
    std::shared_ptr<call_gate> alive = std::make_shared<call_gate>();
    redis_hub hub;
    std::unique_ptr<net::ip::tcp::acceptor> listener;
    std::unique_ptr<net::local::stream_protocol::acceptor> unix_listener; // instead of `listener`
    std::string unix_path;
    std::map<redis_connection*, std::shared_ptr<redis_connection>> connections;
    std::thread thread;
};

namespace {

// Moves the bytes between one socket and its session. It reads on while answers wait.
class redis_connection : public std::enable_shared_from_this<redis_connection> {
public:
    redis_connection(redis_server::state& of, byte_stream::socket_type socket, std::string address)
        : server_(of), needs_token_(of.gate.why_token_is_needed(descriptor_of(socket))),
          stream_(std::make_unique<plain_stream>(std::move(socket))),
          session_(std::make_shared<redis_session>(of.hub, of.ack, std::move(address),
                                                   !needs_token_.empty())) {
        session_->client.wake = [this] { go_on_soon(); };
        ++server_.gate.connections;
    }

    // The first byte says whether TLS begins.
    net::awaitable<void> greet() {
        if (server_.where.keys) {
            co_await stream_->readable();
            if (is_closed_) co_return;
            if (next_byte(descriptor_of(stream_->socket())) == tls_first_byte) {
                auto secured = std::make_unique<tls_stream>(
                    std::move(stream_), server_.where.keys->for_clients(), false);
                tls_stream& own = *secured;
                stream_ = std::move(secured);
                is_secured_ = true;
                auto greeted = co_await own.greet(false);
                if (!greeted) server_.refused.add("--redis", greeted.error().detail);
                if (!greeted) co_return close();
            } else if (server_.gate.open && !server_.where.plain) {
                session_->client.out.error(
                    "ERR this port speaks TLS: use rediss://, or redis-cli --tls");
                session_->client.leaves = true;
            }
        }
        is_greeted_ = true;
        read();
    }

    // Closes a client that has not logged in for long, or whose access token is revoked.
    void check_access_token() {
        redis_client& client = session_->client;
        bool is_late = std::chrono::steady_clock::now() >
                       client.since + std::chrono::seconds(redis_bounds::stranger_s_max);
        if (client.token_hash.empty() ? client.needs_access_token && is_late
                                      : !server_.hub.admit(client, client.token_hash))
            close();
    }

    void close() {
        if (std::exchange(is_closed_, true)) return;
        if (has_sent_ && !was_admitted_ && !server_.gate.open)
            server_.refused.add("--redis", needs_token_);
        session_->end();
        error_code ignored;
        stream_->socket().close(ignored);
        server_.buffered_bytes -= counted_bytes_;
        --server_.gate.connections;
        server_.connections.erase(this); // whoever calls has another pointer
    }

private:
    [[nodiscard]] std::size_t unsent_bytes() const {
        return outgoing_.size() - outgoing_sent_ + session_->client.out.bytes.size();
    }
    [[nodiscard]] bool wants_bytes() const {
        std::size_t most = session_->client.is_admitted()
                               ? redis_bounds::request_bytes_max + redis_bounds::own_bytes
                               : redis_bounds::line_bytes_max;
        return !input_ended_ && session_->input_bytes() <= most;
    }

    void read() {
        // TLS may hold more than the socket shows.
        do {
            error_code failure;
            std::size_t size = stream_->read(net::buffer(server_.arriving), failure);
            if (!session_->client.leaves) session_->take({server_.arriving.data(), size});
            has_sent_ = has_sent_ || size > 0;
            may_hold_more_ = is_secured_ && !failure;
            if (failure && !would_block(failure)) input_ended_ = true;
        } while (may_hold_more_ && session_->input_bytes() < redis_bounds::own_bytes &&
                 !session_->client.leaves);
        go_on();
    }

    void go_on_soon() {
        if (std::exchange(goes_on_soon_, true)) return;
        net::post(server_.context, [self = shared_from_this()] {
            self->goes_on_soon_ = false;
            if (self->is_closed_ || !self->is_greeted_) return;
            self->may_hold_more_ && self->wants_bytes() ? self->read() : self->go_on();
        });
    }

    [[nodiscard]] bool is_held_up() const {
        return unsent_bytes() > (session_->client.is_admitted()
                                     ? redis_bounds::unread_bytes_max() / 2
                                     : redis_bounds::stranger_bytes_max);
    }

    // Runs one share of the session's work. The answers are sent once the other clients that are ready have
    // had their shares. A program with many connections is then woken once, and not for each answer.
    void go_on() try {
        has_more_work_ = is_held_up() || session_->work();
        was_admitted_ = was_admitted_ || session_->client.is_admitted();
        if (std::exchange(answers_soon_, true)) return;
        net::post(server_.context, [self = shared_from_this()] {
            self->answers_soon_ = false;
            if (!self->is_closed_) self->answer();
        });
    } catch (const std::exception& why) {
        server_.where.on_event(
            {severity::error, "redis.threw",
             std::string("a command led to an exception: ") + why.what() +
                 ". Its client is closed. This is a fault of weft: please report it"});
        server_.hub.in_transaction = false;
        close();
    }

    void answer() {
        const redis_client& client = session_->client;
        if (!write() || !count_buffers()) return close();
        bool is_done = client.leaves ||
                       (input_ended_ && !has_more_work_ && !session_->waits() && !goes_on_soon_);
        bool takes_nothing =
            client.leaves && unsent_bytes() > redis_bounds::unread_messages_bytes_max;
        if ((is_done && unsent_bytes() == 0) || takes_nothing ||
            (input_ended_ && session_->waits_without_end()))
            return close();
        if ((has_more_work_ && !is_held_up()) || (may_hold_more_ && wants_bytes())) go_on_soon();
        if (wants_bytes() && !may_hold_more_)
            await(net::socket_base::wait_read, waits_to_read_, &redis_connection::read);
        if (unsent_bytes() > 0)
            await(net::socket_base::wait_write, waits_to_write_, &redis_connection::go_on);
    }

    void await(net::socket_base::wait_type what, bool& waits, void (redis_connection::*then)()) {
        if (std::exchange(waits, true)) return;
        stream_->socket().async_wait(what, [self = shared_from_this(), &waits, then](error_code) {
            waits = false;
            if (!self->is_closed_) ((*self).*then)();
        });
    }

    // False if the link broke.
    bool write() {
        while (unsent_bytes() > 0) {
            if (outgoing_sent_ == outgoing_.size()) {
                outgoing_.clear();
                outgoing_.swap(session_->client.out.bytes);
                outgoing_sent_ = 0;
            }
            error_code failure;
            parts_[0] = net::buffer(outgoing_) + outgoing_sent_;
            outgoing_sent_ += stream_->write(parts_, failure);
            if (failure) return would_block(failure);
        }
        for (std::string* one : {&outgoing_, &session_->client.out.bytes}) {
            if (one->capacity() > redis_bounds::own_bytes) std::string().swap(*one);
        }
        outgoing_sent_ = outgoing_.size();
        return true;
    }

    // False if all connections together hold too much, and this one holds more than its own share.
    bool count_buffers() {
        const auto& queued = session_->client.queued;
        std::size_t now = session_->input_bytes() + unsent_bytes() + (queued ? queued->bytes : 0);
        bool grows = now > counted_bytes_;
        server_.buffered_bytes += now - std::exchange(counted_bytes_, now);
        if (!grows || now <= redis_bounds::own_bytes ||
            server_.buffered_bytes <= redis_bounds::buffered_bytes_max())
            return true;
        server_.refused.add(
            "--redis", "the buffers of all clients are full, so one with large ones is closed");
        return false;
    }

    redis_server::state& server_;
    std::string needs_token_; // why; empty if the client needs none
    std::unique_ptr<byte_stream> stream_;
    std::shared_ptr<redis_session> session_;
    std::string outgoing_;
    std::size_t outgoing_sent_ = 0; // of `outgoing_`
    byte_stream::buffers parts_{1};
    std::size_t counted_bytes_ = 0;
    bool is_greeted_ = false;
    bool is_secured_ = false;
    bool may_hold_more_ = false;
    bool has_sent_ = false;
    bool was_admitted_ = needs_token_.empty();
    bool input_ended_ = false; // the client sends nothing more
    bool waits_to_read_ = false;
    bool waits_to_write_ = false;
    bool has_more_work_ = false; // the session may have more commands to run
    bool goes_on_soon_ = false;
    bool answers_soon_ = false;
    bool is_closed_ = false;
};

std::string address_of(const byte_stream::socket_type& socket) {
    error_code failure;
    auto general = socket.remote_endpoint(failure);
    if (failure) return {};
    std::ostringstream out;
    out << tcp_endpoint(general);
    return out.str();
}

} // namespace

redis_server::state::state(replica& node, places options, ack_level level)
    : where(std::move(options)), ack(level), refused(where.on_event),
      hub(node, where.settings,
          {[this, lives = alive](std::function<void()> what) {
               lives->pass([&] { net::post(context, std::move(what)); });
           },
           [this](std::function<void()> what) { net::post(aside, std::move(what)); },
           [this](std::function<void()> what) { net::post(flushing, std::move(what)); },
           [this](std::function<void()> what) {
               auto pause =
                   std::make_shared<net::steady_timer>(context, std::chrono::milliseconds(10));
               pause->async_wait([pause, what = std::move(what)](error_code) { what(); });
           }},
          std::uint64_t{std::random_device()()} << 32U | std::random_device()()) {}

result<void> redis_server::state::listen_by_tcp() {
    auto listens = listen_at(context, gate, where.settings.listen, where.keys || where.plain,
                             where.trusts_local_users);
    if (!listens) return fail(listens.error());
    listener = std::move(*listens);
    error_code ignored;
    auto own = listener->local_endpoint(ignored);
    std::ostringstream text;
    text << (gate.open && where.keys ? "rediss://" : "redis://") << own;
    url = text.str();
    hub.port = own.port();
    net::co_spawn(context, accept(listener.get()), net::detached);
    return {};
}

// The socket is for the node's user, and for a chosen group. One that a killed node has left is replaced.
result<void> redis_server::state::listen_at_path(const std::string& path) {
    if (is_windows) return fail(needs_linux("--redis with a path", "give 127.0.0.1:PORT"));
    if (path.empty() || path.size() > unix_path_bytes_max) {
        return fail(errc::invalid_argument, "--redis: the path of a socket must have 1 to " +
                                                std::to_string(unix_path_bytes_max) + " bytes");
    }
    error_code failure;
    if (std::error_code missing;
        std::filesystem::is_socket(std::filesystem::symlink_status(native_path(path), missing))) {
        net::local::stream_protocol::socket trial(context);
        trial.connect(path, failure);
        if (failure == net::error::connection_refused) (void)remove_file(path);
    }
    auto made = std::make_unique<net::local::stream_protocol::acceptor>(context);
    failure = open_socket(*made, net::local::stream_protocol());
    if (!failure) made->bind(path, failure);
    std::error_code denied;
    if (!failure)
        std::filesystem::permissions(native_path(path),
                                     std::filesystem::perms{has_chosen_group(path) ? 0660U : 0600U},
                                     denied);
    if (denied) failure = denied;
    if (!failure) made->listen(net::socket_base::max_listen_connections, failure);
    if (failure) return fail(errc::io_failed, "--redis " + path + ": " + failure.message());
    unix_listener = std::move(made);
    unix_path = path;
    url = "unix:" + path;
    net::co_spawn(context, accept(unix_listener.get()), net::detached);
    return {};
}

template <class Acceptor>
net::awaitable<void> redis_server::state::accept(Acceptor* from) {
    for (;;) {
        byte_stream::socket_type socket(context);
        error_code failure = co_await accept_socket(*from, socket);
        if (failure) { // no descriptors left, most likely
            net::steady_timer pause(context, std::chrono::milliseconds(100));
            co_await pause.async_wait(no_throw);
            continue;
        }
        bool too_many = connections.size() == redis_bounds::clients_max;
        if (too_many ||
            !leaves_free(descriptor_of(socket), limits::files_for_disk + limits::files_for_owner)) {
            refused.add("--redis",
                        too_many ? "there are too many clients already" : too_many_files);
            socket.non_blocking(true, failure);
            socket.write_some(
                net::buffer(std::string_view("-ERR max number of clients reached\r\n")), failure);
            continue;
        }
        socket.set_option(net::ip::tcp::no_delay(true), failure);
        socket.set_option(net::socket_base::keep_alive(true), failure);
        std::string address = unix_listener ? unix_path + ":0" : address_of(socket);
        auto fresh =
            std::make_shared<redis_connection>(*this, std::move(socket), std::move(address));
        connections[fresh.get()] = fresh;
        net::co_spawn(context, fresh->greet(), [fresh](const std::exception_ptr& thrown) {
            if (thrown) fresh->close();
        });
    }
}

net::awaitable<void> redis_server::state::poll_clients() {
    net::steady_timer pause(context);
    for (;;) {
        pause.expires_after(std::chrono::seconds(redis_bounds::access_token_check_s));
        co_await pause.async_wait(no_throw);
        for (const auto& [unused, one] : std::map(connections)) one->check_access_token();
        hub.channels.tick();
        if (!replica_probe(hub.node).check_failure()) hub.channels.close_subscribers_soon("");
    }
}

void redis_server::state::run() {
    while (!context.stopped()) {
        try {
            context.run();
        } catch (const std::exception& why) {
            where.on_event({severity::error, "redis.threw", why.what()});
        }
    }
}

result<std::unique_ptr<redis_server>> redis_server::open(replica& node, places where) {
    const redis_settings options = where.settings;
    const auto status = node.status();
    if (!status) return fail(status.error());
    auto ack = options.ack.empty() ? default_ack(status->sync) : parse_ack(options.ack);
    if (!ack) {
        return fail(errc::invalid_argument,
                    "--redis-ack must be memory, disk, replicated=K or majority, not '" +
                        options.ack + "'");
    }
    if (auto good = options.area.empty() ? result<void>() : check_area_name(options.area); !good)
        return fail(good.error().code, "--redis-area: " + good.error().detail);
    if (ack->what == ack_level::kind::memory) where.settings.ack = "memory"; // for the hub
    auto owned = std::make_unique<state>(node, std::move(where), *ack);
    for (int database = 1; database < redis_bounds::databases; ++database) {
        if (owned->hub.area_name(database) == options.area)
            return fail(errc::invalid_argument, "--redis-area " + options.area + " is database " +
                                                    std::to_string(database) + " already");
    }
    std::string_view place = options.listen;
    bool is_path = place.starts_with("unix:") || place.find('/') != place.npos;
    for (std::string_view scheme : {"unix://", "unix:"})
        place.remove_prefix(place.starts_with(scheme) ? scheme.size() : 0);
    auto listens = is_path && place.find("://") == place.npos
                       ? owned->listen_at_path(std::string(place))
                       : owned->listen_by_tcp();
    if (!listens) return fail(listens.error());
    if (auto ready = owned->hub.prepare_area(); !ready && owned->where.on_event) {
        owned->where.on_event(
            {severity::warning, "redis.area",
             "the Redis server cannot serve its clients: " + ready.error().detail});
    }
    net::co_spawn(owned->context, owned->poll_clients(), net::detached);
    owned->thread = start_thread([of = owned.get()] { of->run(); });
    return std::unique_ptr<redis_server>(new redis_server(std::move(owned)));
}

redis_server::redis_server(std::unique_ptr<state> owned) : state_(std::move(owned)) {}

redis_server::~redis_server() { stop(); }

std::string redis_server::url() const { return state_->url; }
std::size_t redis_server::clients() const { return state_->gate.connections; }

void redis_server::on_its_thread(std::function<void()> what) {
    net::post(state_->context, std::move(what));
}

void redis_server::stop() {
    if (!state_->thread.joinable()) return;
    state_->hub.stops = true;
    state_->context.stop();
    state_->thread.join();
    state_->aside.stop();
    state_->aside.join();
    state_->flushing.stop();
    state_->flushing.join();
    state_->listener.reset();
    if (state_->unix_listener) (void)remove_file(state_->unix_path);
    state_->unix_listener.reset();
    for (const auto& [unused, one] : std::map(state_->connections)) one->close();
    state_->hub.channels.leave();
    state_->alive->end();
    state_->alive->wait();
}

} // namespace weft
