#include "server/editors/server.hpp"

#include "base/descriptors.hpp"
#include "base/plain_text.hpp"
#include "base/system/threads.hpp"
#include "replica/runtime/call_gate.hpp"
#include "server/editors/limits.hpp"
#include "server/editors/session.hpp"
#include "server/http/entrance.hpp"
#include "transport/beast_stream.hpp"
#include "transport/tls_stream.hpp"

#include <boost/asio.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/websocket/stream.hpp>

#include <array>
#include <deque>
#include <sstream>
#include <thread>

namespace weft {
namespace net = boost::asio;
namespace http = boost::beast::http;
namespace websocket = boost::beast::websocket;
using boost::system::error_code;

namespace {
class editor_connection;
}

struct editor_server::state {
    state(replica& node, places options);

    net::awaitable<void> accept();
    net::awaitable<void> tick();
    void gather(std::function<void()> what);
    void run();
    [[nodiscard]] std::string why_token_is_needed(std::string_view host, std::string_view origin);

    places where;
    entrance gate{"--editors"};
    own_names names;
    refusals refused;
    std::string url;
    std::size_t buffered_bytes = 0; // of all connections
    net::io_context context{1};
    net::steady_timer batch{context};
    std::chrono::steady_clock::time_point next_batch;
    // The replica's callbacks may come after the server is gone.
    std::shared_ptr<call_gate> alive = std::make_shared<call_gate>();
    editor_hub hub;
    std::unique_ptr<net::ip::tcp::acceptor> listener;
    std::map<editor_connection*, std::shared_ptr<editor_connection>> connections;
    std::thread thread;
};

namespace {

std::string_view host_of_origin(std::string_view origin) {
    for (std::string_view scheme : {"http://", "https://"}) {
        if (origin.starts_with(scheme)) return origin.substr(scheme.size());
    }
    return {};
}

// Moves the messages between one WebSocket and its session.
class editor_connection : public std::enable_shared_from_this<editor_connection> {
public:
    editor_connection(editor_server::state& of, byte_stream::socket_type socket)
        : server_(of), needs_token_(of.gate.why_token_is_needed(descriptor_of(socket))),
          stream_(std::make_unique<plain_stream>(std::move(socket))), socket_(&stream_->socket()) {
        ++server_.gate.connections;
    }

    net::awaitable<void> talk() {
        bool is_open = co_await greet();
        if (is_open) is_open = co_await upgrade();
        if (is_open) co_await read();
    }

    void tick() {
        if (session_) session_->tick();
        bool is_awaited = !session_ || session_->is_stranger() || closing_;
        if (is_awaited && std::chrono::steady_clock::now() >
                              since_ + std::chrono::milliseconds(limits::editor_stranger_ms_max))
            end();
    }

    // Not from inside of the session or its rooms.
    void end() {
        if (std::exchange(is_ended_, true)) return;
        session_.reset();
        error_code ignored;
        socket_->close(ignored);
        server_.buffered_bytes -= counted_bytes_;
        --server_.gate.connections;
        server_.connections.erase(this); // whoever calls has another pointer
    }

private:
    // The first byte says whether TLS begins.
    net::awaitable<bool> greet() {
        if (!server_.where.keys) co_return true;
        co_await stream_->readable();
        if (is_ended_) co_return false;
        if (next_byte(descriptor_of(*socket_)) != tls_first_byte) {
            lacks_tls_ = server_.gate.open && !server_.where.plain;
            co_return true;
        }
        auto secured = std::make_unique<tls_stream>(std::move(stream_),
                                                    server_.where.keys->for_clients(), false);
        tls_stream& own = *secured;
        stream_ = std::move(secured);
        auto greeted = co_await own.greet(false);
        if (!greeted) server_.refused.add("--editors", greeted.error().detail);
        co_return greeted.has_value();
    }

    // A browser shows a script only the reason with which a WebSocket is closed. So most refusals come later.
    net::awaitable<bool> upgrade() {
        ws_.emplace(beast_stream(std::move(stream_)));
        http::request_parser<http::empty_body> parser;
        parser.header_limit(
            limits::editor_stranger_bytes_max); // cookies of other programs on this host
        auto [unread, size] =
            co_await http::async_read_header(ws_->next_layer(), arriving_, parser, no_throw);
        if (unread) co_return false;
        const auto& header = parser.get();
        auto asked = editor_request_of(std::string(header.target()));
        if (lacks_tls_ || !websocket::is_upgrade(header) || arriving_.size() > 0) {
            std::string why = lacks_tls_ ? "this port speaks TLS: begin the URL with wss://"
                                         : editor_request_of("/").error().detail;
            std::string answer =
                "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\n";
            if (header.method() != http::verb::head) answer += why + "\n";
            if (lacks_tls_) server_.refused.add("--editors", why);
            error_code ignored;
            (void)ws_->next_layer().below().write({net::buffer(answer)}, ignored);
            co_return false;
        }
        ws_->binary(true);
        ws_->auto_fragment(false);
        ws_->read_message_max(0);
        confirm_protocol(header[http::field::sec_websocket_protocol]);
        auto [failure] = co_await ws_->async_accept(header, no_throw);
        if (failure || is_ended_) co_return false;
        if (!asked) {
            close(asked.error());
            co_return true;
        }
        asked->needs_token = !needs_token_.empty()
                                 ? needs_token_
                                 : server_.why_token_is_needed(header[http::field::host],
                                                               header[http::field::origin]);
        session_.emplace(
            server_.hub, std::move(*asked),
            editor_output{
                [this](const shared_bytes& head, const shared_bytes& rest) { send(head, rest); },
                [this](const error& why) { close(why); },
                [this](const error& why) { server_.refused.add("--editors", why.detail); }});
        co_return true;
    }

    // A browser gives up unless the server names one of the subprotocols that it offers.
    void confirm_protocol(std::string_view offered) {
        const std::string first(offered.substr(0, offered.find_first_of(", \t")));
        if (first.empty()) return;
        ws_->set_option(
            websocket::stream_base::decorator([first](websocket::response_type& answer) {
                answer.set(http::field::sec_websocket_protocol, first);
            }));
    }

    // Why the message that is arriving cannot be taken, now that it has grown by `size`.
    [[nodiscard]] std::optional<error> check_arriving(std::size_t size) const {
        const std::size_t now = arriving_.size();
        if (session_->is_stranger() && now > limits::editor_stranger_bytes_max)
            return error{errc::over_limit, "a large message came before the login"};
        if (now > limits::editor_message_bytes_max)
            return error{errc::over_limit,
                         "a message has more than " +
                             std::to_string(limits::editor_message_bytes_max >> 20U) + " MiB"};
        if (now / limits::editor_piece_bytes_min == (now - size) / limits::editor_piece_bytes_min)
            return std::nullopt;
        auto memory =
            claim_memory(std::min(2 * server_.buffered_bytes, 2 * limits::editor_message_bytes_max),
                         "a message");
        if (memory) return std::nullopt;
        const bool has_rivals =
            server_.buffered_bytes - counted_bytes_ > limits::editor_piece_bytes_min;
        return error{has_rivals ? errc::over_budget : memory.error().code, memory.error().detail};
    }

    net::awaitable<void> read() {
        constexpr std::size_t kept_bytes_max = 4U << 10U;
        bool is_dropped = false; // the rest of the message that is arriving
        for (arriving_.shrink_to_fit();;) {
            auto [failure, size] = co_await ws_->async_read_some(
                arriving_, limits::editor_stranger_bytes_max, no_throw);
            if (failure || is_ended_) co_return;
            count_buffers();
            if (!closing_ && !is_dropped) {
                const std::optional<error> oversized = check_arriving(size);
                if (!oversized && !ws_->is_message_done()) continue;
                session_->take(
                    {static_cast<const std::byte*>(arriving_.data().data()), arriving_.size()},
                    oversized);
            }
            is_dropped = !ws_->is_message_done();
            arriving_.clear();
            if (arriving_.capacity() > kept_bytes_max) arriving_.shrink_to_fit();
            count_buffers();
        }
    }

    void send(const shared_bytes& head, const shared_bytes& rest) {
        if (closing_ || is_ended_) return;
        unsent_.push_back({head, rest});
        unsent_bytes_ += bytes_of(unsent_.back());
        if (unsent_bytes_ > (session_ && session_->is_stranger() ? limits::editor_stranger_bytes_max
                                                                 : limits::editor_unsent_bytes_max))
            return close({errc::over_budget, "a client does not read what it is sent"});
        count_buffers();
        write_soon();
    }

    void close(const error& why) {
        constexpr std::size_t reason_bytes_max = 123; // RFC 6455, 5.5
        if (closing_ || is_ended_) return;
        server_.refused.add("--editors", why.detail);
        closing_.emplace(static_cast<websocket::close_code>(lasting_close_code(why.code).value_or(
                             websocket::close_code::try_again_later)),
                         presentable(why.detail, reason_bytes_max));
        since_ = std::chrono::steady_clock::now();
        write_soon();
    }

    void write_soon() {
        if (std::exchange(is_writing_, true)) return;
        net::co_spawn(server_.context, write(),
                      [self = shared_from_this()](const std::exception_ptr&) {});
    }

    net::awaitable<void> write() {
        for (; !unsent_.empty() && !closing_ && !is_ended_; unsent_.pop_front()) {
            const auto& [head, rest] = unsent_.front();
            std::array<net::const_buffer, 2> parts{net::buffer(head.view.data(), head.view.size()),
                                                   net::buffer(rest.view.data(), rest.view.size())};
            auto [failure, size] = co_await ws_->async_write(parts, no_throw);
            if (failure) co_return end();
            unsent_bytes_ -= bytes_of(unsent_.front());
            count_buffers();
        }
        is_writing_ = closing_.has_value();
        if (!closing_ || is_ended_) co_return;
        co_await ws_->async_close(*closing_, no_throw);
        end();
    }

    static std::size_t bytes_of(const std::array<shared_bytes, 2>& message) {
        return sizeof message + message[0].view.size() + message[1].view.size();
    }

    void count_buffers() {
        if (is_ended_) return;
        const std::size_t now = arriving_.size() + unsent_bytes_;
        const bool grows = now > counted_bytes_;
        server_.buffered_bytes += now - std::exchange(counted_bytes_, now);
        if (grows && now > limits::editor_stranger_bytes_max &&
            server_.buffered_bytes > limits::editor_buffered_bytes_max)
            close({errc::over_budget, "the buffers of all clients are full"});
    }

    editor_server::state& server_;
    std::string needs_token_;             // why, whatever it asks for; empty if it may need none
    std::unique_ptr<byte_stream> stream_; // until `ws_` has it
    byte_stream::socket_type* socket_;
    std::optional<websocket::stream<beast_stream, false>> ws_;
    boost::beast::flat_buffer arriving_;
    std::deque<std::array<shared_bytes, 2>> unsent_;
    std::size_t unsent_bytes_ = 0;
    std::size_t counted_bytes_ = 0;
    std::optional<websocket::close_reason> closing_;
    std::chrono::steady_clock::time_point since_ =
        std::chrono::steady_clock::now(); // it began, or began to close
    bool lacks_tls_ = false;
    bool is_writing_ = false;
    bool is_ended_ = false;
    std::optional<editor_session> session_;
};

} // namespace

editor_server::state::state(replica& node, places options)
    : where(std::move(options)), names(where.names), refused(where.on_event),
      hub(
          node, where.settings.history, where.on_event,
          [this, lives = alive](std::function<void()> what) {
              lives->pass([&] { net::post(context, std::move(what)); });
          },
          [this](std::function<void()> what) { gather(std::move(what)); }) {}

// A single update is written at once. Those that follow it closely are written together.
void editor_server::state::gather(std::function<void()> what) {
    batch.expires_at(next_batch);
    batch.async_wait([this, what = std::move(what)](error_code) {
        what();
        next_batch =
            std::chrono::steady_clock::now() + std::chrono::milliseconds(limits::editor_batch_ms);
    });
}

// Any page can ask for a WebSocket, and its browser then says in Origin which one did.
std::string editor_server::state::why_token_is_needed(std::string_view host,
                                                      std::string_view origin) {
    if (!names.has(host))
        return "a client behind a proxy needs an access token, or the node needs --http-name";
    if (origin.empty() || names_loopback(host_of_origin(origin)) ||
        std::ranges::count(where.settings.origins, lower_case(origin)) > 0)
        return {};
    return "a page of another site needs an access token, or the node needs --editors-origin " +
           std::string(origin);
}

net::awaitable<void> editor_server::state::accept() {
    for (;;) {
        byte_stream::socket_type socket(context);
        error_code failure = co_await accept_socket(*listener, socket);
        if (failure) { // no descriptors left, most likely
            net::steady_timer pause(context, std::chrono::milliseconds(100));
            co_await pause.async_wait(no_throw);
            continue;
        }
        bool too_many = connections.size() == limits::editor_connections_max;
        if (too_many ||
            !leaves_free(descriptor_of(socket), limits::files_for_disk + limits::files_for_owner)) {
            refused.add("--editors",
                        too_many ? "there are too many clients already" : too_many_files);
            continue;
        }
        socket.set_option(net::ip::tcp::no_delay(true), failure);
        auto fresh = std::make_shared<editor_connection>(*this, std::move(socket));
        connections[fresh.get()] = fresh;
        net::co_spawn(context, fresh->talk(), [fresh](const std::exception_ptr& thrown) {
            fresh->end();
            if (thrown) std::rethrow_exception(thrown);
        });
    }
}

net::awaitable<void> editor_server::state::tick() {
    for (net::steady_timer pause(context);;) {
        pause.expires_after(std::chrono::seconds(1));
        co_await pause.async_wait(no_throw);
        for (const auto& [unused, one] : std::map(connections)) one->tick();
        hub.tick();
    }
}

void editor_server::state::run() {
    while (!context.stopped()) {
        try {
            context.run();
        } catch (const std::exception& why) {
            where.on_event({severity::error, "editors.threw", why.what()});
        }
    }
}

result<std::unique_ptr<editor_server>> editor_server::open(replica& node, places where) {
    for (std::string& origin : where.settings.origins) {
        origin = lower_case(origin);
        if (origin.ends_with('/')) origin.pop_back();
        std::size_t host = origin.find("://");
        if (host == origin.npos || origin.find_first_of("/*", host + 3) != origin.npos)
            return fail(errc::invalid_argument, "--editors-origin " + origin +
                                                    ": give the scheme, host and port of one site, "
                                                    "such as https://wiki.example.com");
    }
    auto owned = std::make_unique<state>(node, std::move(where));
    const places& given = owned->where;
    auto listens = listen_at(owned->context, owned->gate, given.settings.listen,
                             given.keys || given.plain, given.trusts_local_users);
    if (!listens) return fail(listens.error());
    owned->listener = std::move(*listens);
    error_code ignored;
    std::ostringstream text;
    text << (owned->gate.open && given.keys ? "wss://" : "ws://")
         << owned->listener->local_endpoint(ignored);
    owned->url = text.str();
    net::co_spawn(owned->context, owned->accept(), net::detached);
    net::co_spawn(owned->context, owned->tick(), net::detached);
    owned->thread = start_thread([of = owned.get()] { of->run(); });
    return std::unique_ptr<editor_server>(new editor_server(std::move(owned)));
}

editor_server::editor_server(std::unique_ptr<state> owned) : state_(std::move(owned)) {}

editor_server::~editor_server() { stop(); }

std::string editor_server::url() const { return state_->url; }
std::size_t editor_server::clients() const { return state_->gate.connections; }

void editor_server::on_its_thread(std::function<void()> what) {
    net::post(state_->context, std::move(what));
}

void editor_server::stop() {
    if (!state_->thread.joinable()) return;
    state_->context.stop();
    state_->thread.join();
    state_->listener.reset();
    for (const auto& [unused, one] : std::map(state_->connections)) one->end();
    state_->alive->end();
    state_->alive->wait();
}

} // namespace weft
