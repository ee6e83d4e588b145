#include "server/http/connection.hpp"

#include "base/limits.hpp"
#include "server/http/page.hpp"
#include "transport/sockets.hpp"
#include "transport/tls_stream.hpp"

#include <boost/beast/core/read_size.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/write.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

// One client's requests, one after the other.
namespace weft {
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;

namespace {

constexpr auto silence = std::chrono::milliseconds(limits::http_silence_ms_max);
constexpr std::size_t read_bytes = 64U << 10U;
constexpr std::size_t small_piece_bytes = 16U << 10U;
constexpr std::size_t sent_piece_bytes = 128U << 10U; // a client has http_idle for each
constexpr unsigned wants_body = 100;

} // namespace

string_response wire_response(http_response from, bool keep_alive) {
    string_response out{http::int_to_status(from.status), 11};
    out.set(http::field::content_type, from.type);
    if (!from.location.empty()) out.set(http::field::location, from.location);
    if (from.status == 401) out.set(http::field::www_authenticate, "Bearer");
    if (from.status == 415) out.set(http::field::accept_encoding, "gzip"); // RFC 7694, 3
    out.set("X-Content-Type-Options", "nosniff");
    if (from.type.starts_with("text/html")) // nothing on the page comes from elsewhere
        out.set("Content-Security-Policy", page_policy);
    for (const auto& [name, content] : from.headers) out.set(name, content);
    out.keep_alive(keep_alive);
    out.body() = std::move(from.body);
    if (from.more) {
        from.length ? out.content_length(*from.length) : out.chunked(true);
    } else if (out.result() != http::status::not_modified) {
        out.prepare_payload();
    }
    return out;
}

// Does the TLS handshake if the port has TLS. A client that speaks plain HTTP there is told to use HTTPS.
net::awaitable<bool> http_connection::greet() {
    if (!is_at_control_port() && (!server_.keys || !entrance_.open)) co_return true;
    stream_->expires_after(silence);
    auto& plain = stream_->below();
    co_await plain.readable();
    auto first = next_byte(descriptor_of(plain.socket()));
    if (first && *first != tls_first_byte) {
        std::string answer = "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n";
        bool only_header = *first == 'H'; // HEAD
        if (!only_header) answer += "this port speaks HTTPS: begin the URL with https://\n";
        error_code ignored;
        (void)plain.write({net::buffer(answer)}, ignored);
    }
    if (!first || *first != tls_first_byte) co_return false;
    auto secured = std::make_unique<tls_stream>(
        stream_->release(),
        is_at_control_port() ? server_.published->tls() : server_.keys->for_clients(), false);
    tls_stream& own = *secured;
    stream_ = std::make_unique<http_stream>(std::move(secured), context_);
    stream_->expires_after(silence);
    auto greeted = co_await own.greet(false);
    if (!greeted) server_.refused.add("HTTPS", greeted.error().detail);
    co_return greeted.has_value();
}

net::awaitable<void> http_connection::talk(std::string needs_token) {
    needs_token_ = std::move(needs_token);
    if (!entrance_.over_tcp() && !is_at_control_port() && routes_.on_link) {
        stream_->expires_after(silence);
        byte_stream& plain = stream_->below();
        auto [failure] = co_await plain.readable();
        if (char first = 0;
            !failure && next_byte(descriptor_of(plain.socket())) == http_server::link_first_byte) {
            (void)plain.read(net::buffer(&first, 1), failure);
            routes_.on_link(static_cast<int>(plain.socket().release(failure)));
            co_return;
        }
        if (failure) co_return;
    }
    bool greeted = co_await greet();
    bool unread = false; // the client was answered before it had sent the whole request
    for (bool more = greeted; more;) {
        std::optional<http_response> response;
        std::optional<std::string> thrown;
        try {
            bool asked = co_await read();
            if (!asked) break;
            response = co_await respond();
            if (!response) co_return;
        } catch (const std::exception& why) {
            thrown = why.what();
        }
        if (thrown) response = server_.explain(*thrown);
        done_with_body();
        more = !thrown && reader_->is_whole() && reader_->stays_open() && !server_.leaving;
        asked_before_ = true;
        find_room_for(*response);
        bool is_sent = co_await send(std::move(*response), more);
        done_with_answer();
        if (!is_sent) break;
        unread = !reader_->is_whole();
    }
    error_code ignored;
    if (greeted) co_await stream_->below().end_writing();
    if (unread) co_await discard_rest();
    stream_->below().socket().shutdown(net::socket_base::shutdown_both, ignored);
}

// False if the connection has to end.
net::awaitable<bool> http_connection::send(http_response response, bool keep_alive) {
    const auto more = response.more;
    const auto length = response.length;
    std::string first = more ? std::exchange(response.body, {}) : std::string();
    string_response out = wire_response(std::move(response), keep_alive);
    http::response_serializer<http::string_body> parts(out);
    stream_->expires_after(http_idle);
    if (!more && !reader_->wants_only_header()) {
        auto [unsent, size] = co_await http::async_write(*stream_, parts, no_throw);
        co_return !unsent;
    }
    auto [unsent, size] = co_await http::async_write_header(*stream_, parts, no_throw);
    if (unsent || reader_->wants_only_header()) co_return !unsent;
    co_return co_await send_pieces(std::move(first), more, length);
}

// A body whose later piece is refused stays shorter than its header says, or lacks its last chunk.
net::awaitable<bool> http_connection::send_pieces(std::string piece,
                                                  std::function<void(api::reply_function)> more,
                                                  std::optional<std::uint64_t> left) {
    for (bool is_last = false;;) {
        if (left) {
            *left -= piece.size();
            is_last = *left == 0;
        } else if (is_last || !piece.empty()) {
            piece = fmt::format("{:x}\r\n{}\r\n", piece.size(), piece);
        }
        for (std::size_t at = 0; at < piece.size(); at += sent_piece_bytes) {
            auto some =
                net::buffer(piece.data() + at, std::min(sent_piece_bytes, piece.size() - at));
            stream_->expires_after(http_idle);
            auto [failure, sent] = co_await net::async_write(*stream_, some, no_throw);
            if (failure) co_return false;
        }
        if (is_last) co_return true;
        std::string().swap(piece);
        const result<void> still = co_await check_access_again();
        if (!still) co_return false;
        http_response next = co_await next_step(more);
        is_last = next.body.empty();
        if (next.status != 200 || (left && is_last)) co_return false;
        piece = std::move(next.body);
    }
}

// Tells a client that waits for it to send its body. False: the client is gone.
net::awaitable<bool> http_connection::allow_body() {
    stream_->expires_after(http_idle);
    if (!reader_->waits_to_go_on()) co_return true;
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    auto text = net::buffer(go_on);
    auto [unsent, size] = co_await net::async_write(*stream_, text, no_throw);
    co_return !unsent;
}

// Gives an upload to its route, and returns the route's response. Nothing: the client is gone.
net::awaitable<std::optional<http_response>> http_connection::pass_body(http_response wanting) {
    buffer_.reserve(std::min(read_bytes, piece_bytes_));
    bool has_ended = false; // the route has all of the body, and may have written its change
    for (bool lives = co_await allow_body(); lives;) {
        if (reader_->refused()) co_return reader_->refused();
        if (!reader_->is_whole() && reader_->body().size() < piece_bytes_) {
            stream_->expires_after(http_idle);
            lives = co_await read_some();
            continue;
        }
        result<void> still;
        if (!has_ended) still = co_await check_access_again();
        if (!still) co_return refusal(still.error());
        has_ended = reader_->body().empty();
        std::function<void(api::reply_function)> step = [&](api::reply_function reply) {
            wanting.take(std::exchange(reader_->body(), {}), std::move(reply));
        };
        http_response next = co_await next_step(step);
        if (next.status != wants_body) co_return next;
    }
    co_return std::nullopt;
}

// Reads a request into `reader_`: as a whole, up to where it is refused, or up to the body of an upload.
// False: the client is gone.
net::awaitable<bool> http_connection::read() {
    refused_.reset();
    reader_ = std::make_unique<http_reader>();
    stream_->expires_after(asked_before_ && !entrance_.crowded() ? entrance_.idle : silence);
    while (!reader_->has_header() && !reader_->refused()) {
        bool lives = co_await read_some();
        if (!lives) co_return false;
    }
    if (is_at_control_port() && !reader_->refused()) {
        auto admitted = server_.published->admit(reader_->authorization());
        if (!admitted) refused_ = refusal(admitted.error());
        if (!admitted) co_return true;
    }
    if (reader_->is_whole() || reader_->refused() || reader_->is_upload()) co_return true;
    // The access token is checked before a large body is read.
    if (!needs_token_.empty() && reader_->body_bytes() > limits::http_large_body_bytes) {
        auto admitted = co_await admit(token_of_request());
        if (!admitted) refused_ = refusal(admitted.error());
        if (!admitted) co_return true;
    }
    stream_->expires_never(); // other clients' bodies may take long
    co_await room_for_body();
    bool is_there = co_await allow_body();
    if (!is_there) co_return false;
    // A slow sender may take as long as it likes, if only something comes. But a large body takes one of few
    // places, and has to come at some rate while all are taken.
    constexpr std::size_t bytes_a_second_min = 8'000;
    auto due = std::chrono::steady_clock::now() + http_idle +
               std::chrono::seconds(body_bytes_ / bytes_a_second_min);
    while (!reader_->is_whole() && !reader_->refused()) {
        if (large_body_ && buffers_->large_bodies >= buffers_->large_bodies_max() &&
            std::chrono::steady_clock::now() > due)
            co_return false;
        stream_->expires_after(http_idle);
        bool lives = co_await read_some();
        if (!lives) co_return false;
    }
    co_return true;
}

// Gives the reader what has arrived, or waits for more. False: the client is gone.
net::awaitable<bool> http_connection::read_some() {
    auto arrived = buffer_.cdata();
    std::size_t taken = reader_->take({static_cast<const char*>(arrived.data()), arrived.size()});
    buffer_.consume(taken);
    if (taken > 0 || reader_->refused()) co_return true;
    auto into = buffer_.prepare(beast::read_size(buffer_, read_bytes));
    auto [failure, size] = co_await stream_->async_read_some(into, no_throw);
    buffer_.commit(size);
    co_return !failure;
}

// Reads what the client still sends. Closing the connection before the client has ended it would take the
// answer away from it. Most clients stop once they see the answer; others send all that they have first.
net::awaitable<void> http_connection::discard_rest() {
    auto end = std::chrono::steady_clock::now() + http_idle;
    buffer_.clear();
    auto into = buffer_.prepare(read_bytes);
    for (bool lives = true; lives && std::chrono::steady_clock::now() < end;) {
        stream_->expires_after(silence);
        auto [failure, size] = co_await stream_->below().socket().async_read_some(into, no_throw);
        lives = !failure;
    }
}

// The header Authorization, if it is for this node. On loopback, a password is for the proxy on the way.
std::string http_connection::token_of_request() const {
    if (is_at_control_port()) return {}; // `read` has checked it
    std::string given = reader_->authorization();
    const bool is_bearer = beast::iequals(std::string_view(given).substr(0, 7), "Bearer ");
    return is_bearer || entrance_.open ? given : std::string();
}

// The answer to what was read. Nothing if the client is gone, or went over to the watchers.
net::awaitable<std::optional<http_response>> http_connection::respond() {
    if (reader_->refused()) co_return reader_->refused();
    if (refused_) co_return std::move(refused_);
    stream_->expires_never(); // an answer takes its time: a claim, a check, a revert
    // Probes come from other machines, by whatever name, and learn only how the node is.
    bool only_probes = entrance_.only_probes();
    std::string bearer_token = token_of_request();
    raw_request raw = reader_->release();
    if (!only_probes) {
        auto may = check_sender(raw, entrance_.senders(), !bearer_token.empty(), server_.names,
                                server_.url);
        if (!may) co_return refusal(may.error());
    }
    auto request = taken_apart(std::move(raw));
    if (!request) co_return refusal(request.error());
    if (!only_probes) {
        auto page = page_for(*request);
        if (page) co_return page;
    }
    // A token cannot be checked during a long write, and any answer would show that the node lives.
    if (server_.at_writer > 0 && !bearer_token.empty() && api::is_probe(*request) &&
        request->path[0] == "livez") {
        http_response lives = routes_.probe(*request);
        if (lives.status == 200) co_return lives;
    }
    const bool is_free = needs_token_.empty() || (!entrance_.open && api::is_probe(*request));
    if (!only_probes && (!is_free || !bearer_token.empty())) {
        auto by = co_await admit(bearer_token);
        if (!by) co_return refusal(by.error());
        request->by = *by;
    }
    if (!only_probes && api::is_watch(*request)) {
        if (reader_->wants_only_header()) {
            co_return refusal(
                405, {errc::invalid_argument, "HEAD is not supported for a stream: use GET"});
        }
        error crowded{errc::over_limit,
                      std::to_string(watching_max) +
                          " clients watch here already: end some that nobody needs"};
        if (entrance_.watching >= watching_max) co_return refusal(503, crowded);
        stream_->expires_never();
        server_.begin_watch(stream_->release(), entrance_, std::move(*request),
                            std::move(bearer_token));
        co_return std::nullopt;
    }
    if (only_probes || api::is_probe(*request)) {
        bool at_once = !request->path.empty() && request->path[0] == "livez";
        if (at_once) co_return routes_.probe(*request);
        co_return co_await answer(std::move(*request), true);
    }
    access_token_ = std::move(bearer_token);
    if (request->path.size() > 1 &&
        (request->path[1] == "attachments" || request->path[1] == "export"))
        request->content.piece_bytes = reserve_piece();
    counted_in answers(server_.answering);
    http_response response = co_await answer(std::move(*request), false);
    if (!response.take) co_return response;
    co_return co_await pass_body(std::move(response));
}

// A large body waits until the budget has room for it. Meanwhile it is not read, and so stays with its
// sender.
net::awaitable<void> http_connection::room_for_body() {
    std::size_t size = std::min(reader_->body_bytes(), limits::http_body_bytes_max);
    if (size > limits::http_large_body_bytes) {
        net::steady_timer pause(context_);
        while (buffers_->large_bodies >= buffers_->large_bodies_max()) {
            pause.expires_after(std::chrono::milliseconds(10));
            co_await pause.async_wait(no_throw);
        }
        ++buffers_->large_bodies;
        large_body_ = true;
    }
    body_bytes_ = size;
    *buffers_->bytes += size;
}

void http_connection::done_with_body() {
    if (std::exchange(large_body_, false)) --buffers_->large_bodies;
    *buffers_->bytes -= std::exchange(body_bytes_, 0);
}

// A large answer is counted until it is sent. If the budget has no room for it, a refusal takes its place.
void http_connection::find_room_for(http_response& response) {
    std::size_t size = response.body.size();
    if (size <= limits::http_large_answer_bytes || response.more) return;
    if (size > buffers_->third()) { // asking again would not help
        response = refusal(
            413, {errc::over_limit, "an answer of " + std::to_string(size) + " bytes, limit " +
                                        std::to_string(buffers_->third()) +
                                        ": ask for less, or raise --buffer-bytes-max"});
        return;
    }
    if (buffers_->answer_bytes + size > buffers_->third()) {
        response = refusal(
            503, {errc::over_budget, "no room for an answer of " + std::to_string(size) +
                                         " bytes: unread answers have used up the budget for "
                                         "buffers; ask again, or raise --buffer-bytes-max"});
        return;
    }
    answer_bytes_ = size;
    buffers_->answer_bytes += size;
    *buffers_->bytes += size;
}

// No upload or download waits for another. Once the budget is used up, further ones work with pieces that
// cost little more than their connection.
std::size_t http_connection::reserve_piece() {
    piece_bytes_ = buffers_->piece_bytes < buffers_->third() ? sent_piece_bytes : small_piece_bytes;
    buffers_->piece_bytes += piece_bytes_;
    *buffers_->bytes += piece_bytes_;
    return piece_bytes_;
}

// It takes the replica's lock, which an import holds for long.
net::awaitable<result<grant>> http_connection::admit(std::string authorization) {
    if (authorization.empty()) {
        if (!entrance_.open) server_.refused.add(entrance_.option, needs_token_);
        co_return fail(
            errc::unauthenticated,
            needs_token_ +
                ". Send the token as 'Authorization: Bearer TOKEN', or with --token-file");
    }
    result<grant> out;
    std::function<void()> call = [&] { out = routes_.admit(authorization); };
    co_await in_turn(std::move(call), false);
    co_return out;
}

// An upload or a download can outlast the revocation of its access token.
net::awaitable<result<void>> http_connection::check_access_again() {
    if (access_token_.empty()) co_return result<void>();
    auto by = co_await admit(access_token_);
    co_return by ? result<void>() : fail(by.error());
}

// A watcher reserves nothing, and ends on its own thread. It must not touch the server thread's counters.
void http_connection::done_with_answer() {
    if (piece_bytes_ > 0) buffers_->piece_bytes -= piece_bytes_;
    *buffers_->bytes -= std::exchange(piece_bytes_, 0);
    if (answer_bytes_ == 0) return;
    *buffers_->bytes -= answer_bytes_;
    buffers_->answer_bytes -= std::exchange(answer_bytes_, 0);
}

namespace {

// Notices that a client has closed its connection while it waits for an answer. A client that closes only its
// sending side has not left. Over TCP the two look alike, unless the client resets the connection; the time
// limit ends such a query.
class leave_watch : public std::enable_shared_from_this<leave_watch> {
public:
    leave_watch(net::io_context& context, byte_stream::socket_type& socket)
        : pause_(context), socket_(socket) {}

    std::stop_token begin() {
        pause_.expires_after(std::chrono::milliseconds(250));
        pause_.async_wait([weak = weak_from_this()](const boost::system::error_code&) {
            if (auto self = weak.lock()) self->poll();
        });
        return left_.get_token();
    }

private:
    void poll() {
        if (has_peer_left(descriptor_of(socket_))) return (void)left_.request_stop();
        (void)begin();
    }

    net::steady_timer pause_;
    byte_stream::socket_type& socket_;
    std::stop_source left_;
};

net::awaitable<void> as_task(std::function<void()> call) {
    call();
    co_return;
}

} // namespace

// Makes a call to the routes, which take one at a time. A long one runs on the writer's thread, because this
// thread has to answer /livez meanwhile: clients take a silent node for hung. Later calls queue behind it.
net::awaitable<void> http_connection::in_turn(std::function<void()> call, bool is_long) {
    if (!server_.writer || (!is_long && server_.at_writer == 0)) co_return call();
    counted_in queued(server_.at_writer);
    auto task = as_task(std::move(call));
    co_await net::co_spawn(*server_.writer, std::move(task), net::use_awaitable);
}

net::awaitable<http_response>
http_connection::next_step(std::function<void(api::reply_function)> step) {
    stream_->expires_never();
    rented<answer_box> box(context_);
    std::function<void()> call = [&] {
        step([promised = std::make_shared<promised_answer>(box.shared())](http_response response) {
            promised->give(std::move(response));
        });
    };
    co_await in_turn(std::move(call), false);
    while (!box->arrived) co_await box->woken();
    co_return std::move(box->response);
}

net::awaitable<http_response> http_connection::answer(http_request request, bool probe) {
    rented<answer_box> box(context_);
    auto promised = std::make_shared<promised_answer>(box.shared());
    api::reply_function reply = [promised = std::exchange(promised, {})](http_response response) {
        promised->give(std::move(response));
    };
    // Probes may wait for the loop, and counting and SQL take time; the others are answered meanwhile.
    const bool asks = api::asks_members(request);
    auto& elsewhere = probe ? server_.probe_pool : asks ? server_.asker : server_.readers;
    std::shared_ptr<leave_watch> watch;
    if (elsewhere && (probe || asks || api::reads_long(request))) {
        watch = std::make_shared<leave_watch>(context_, stream_->below().socket());
        request.left = watch->begin();
        net::post(*elsewhere, [&server = server_, request, reply, probe] {
            try {
                if (probe) {
                    reply(server.routes.probe(request));
                } else {
                    server.routes.answer(request, reply);
                }
            } catch (const std::exception& why) {
                reply(server.explain(why.what()));
            }
        });
    } else if (probe) {
        reply(routes_.probe(request));
    } else {
        std::function<void()> call = [&] { routes_.answer(request, reply); };
        co_await in_turn(std::move(call), api::writes_long(request));
    }
    reply = {};                       // the holders of its copies owe the answer
    std::string().swap(request.body); // frees the body, which the wait does not need
    done_with_body();
    while (!box->arrived) co_await box->woken();
    co_return std::move(box->response);
}

} // namespace weft
