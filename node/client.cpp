#include "node/client.hpp"

#include "base/error_names.hpp"
#include "base/limits.hpp"
#include "base/path_text.hpp"
#include "base/plain_text.hpp"
#include "base/secret_path.hpp"
#include "base/system/files.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/terminal.hpp"
#include "server/access_token_text.hpp"
#include "server/http/control_port.hpp"
#include "server/http/server.hpp"
#include "transport/beast_stream.hpp"
#include "transport/name_lookup.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_url.hpp"
#include "transport/tls_stream.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/url.hpp>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <fstream>
#include <mutex>
#include <optional>
#include <thread>

namespace weft {
namespace net = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace json = boost::json;
using boost::system::error_code;

namespace {

using steady = std::chrono::steady_clock;

// How long a node that has just been started takes to lock its directory.
constexpr std::chrono::milliseconds start_wait(800);
constexpr std::chrono::seconds hello_max(10); // for a connection, and its keys
// After so long a pause in an answer, the node is asked whether it lives.
constexpr std::chrono::seconds pause_max(5);
// How long the node has to answer that question. It answers from a thread of its own.
constexpr std::chrono::seconds sign_of_life_max(5);
constexpr std::chrono::seconds
    quiet_stream(30); // in the place of pause_max, for an answer without end
constexpr std::chrono::minutes reading_max(10);
constexpr std::chrono::hours for_ever(24 * 365);
constexpr std::size_t file_piece_bytes = 256U << 10U;

bool is_url(std::string_view where) {
    return where.starts_with("http://") || where.starts_with("https://");
}

result<std::string> read_access_token(const std::string& file) {
    errno = 0;
    std::ifstream in(native_path(file));
    const int reason = errno;
    if (!in && reason == EACCES)
        return fail(errc::invalid_argument,
                    secret_path_text(file) + ": " + denied_secret_text(file));
    if (!in)
        return fail(errc::invalid_argument, secret_path_text(file) + ": " + std::strerror(reason));
    std::string out;
    in >> out;
    out = without_byte_order_mark(out);
    if (!hash_of_access_token(out).empty()) return out;
    return fail(
        errc::invalid_argument,
        file + ": there is no access token in it; 'weft token create NAME --file FILE' makes one");
}

std::string percent_encoded(std::string_view text) {
    return boost::urls::encode(text, boost::urls::unreserved_chars);
}

// Whether packets to that address stay on this machine.
bool is_this_machine(const net::ip::address& to) {
    if (to.is_v6() && to.to_v6().is_v4_mapped())
        return is_this_machine(net::ip::make_address_v4(net::ip::v4_mapped, to.to_v6()));
    return to.is_loopback() || to.is_unspecified();
}

// Whether the user gave --insecure-http: the network is private, or a proxy encrypts.
bool plain_http_allowed() {
    const std::string text = environment_variable("WEFT_INSECURE_HTTP").value_or("");
    return !text.empty() && text != "0";
}

// Whether an answer to /livez says that the node's loop has stood still for so long that it will not recover.
bool is_stuck(std::string_view text) {
    constexpr std::string_view begin = "the loop has not turned for ";
    constexpr int stuck_s = 60;
    int silent_s = 0;
    if (!text.starts_with(begin)) return false;
    std::from_chars(text.data() + begin.size(), text.data() + text.size(), silent_s);
    return silent_s >= stuck_s;
}

// Reads the next part of an answer. If a chunked body has no chunks, Beast 1.81 asserts that its end marker
// arrives in one piece. A proxy may divide the marker, so this waits until it is whole.
template <class Parser>
void read_part(beast_stream& from, beast::flat_buffer& buffer, Parser& parser,
               error_code& failure) {
    constexpr std::string_view end = "0\r\n\r\n";
    constexpr std::size_t read_bytes = 16'384;
    auto has_part_of_end = [&] {
        auto arrived = buffer.cdata();
        std::string_view text(static_cast<const char*>(arrived.data()), arrived.size());
        return text.size() < end.size() && end.starts_with(text);
    };
    while (!failure && parser.is_header_done() && parser.chunked() && has_part_of_end())
        buffer.commit(from.read_some(buffer.prepare(read_bytes), failure));
    if (!failure) http::read_some(from, buffer, parser, failure);
}

} // namespace

error error_in_answer(std::string_view body, unsigned status, std::string_view location) {
    auto answer = parse_json(body);
    const json::object* whole = answer ? answer->if_object() : nullptr;
    const json::value* found = whole == nullptr ? nullptr : whole->if_contains("error");
    const json::object* why = found == nullptr ? nullptr : found->if_object();
    const json::value* code = why == nullptr ? nullptr : why->if_contains("code");
    const json::value* detail = why == nullptr ? nullptr : why->if_contains("detail");
    if (code == nullptr || detail == nullptr || !code->is_string() || !detail->is_string()) {
        constexpr std::size_t plain_bytes_max = 200; // a longer body is a page, not a reason
        while (body.ends_with('\n') || body.ends_with('\r')) body.remove_suffix(1);
        bool is_reason =
            !answer && !body.empty() && body.size() <= plain_bytes_max && !body.starts_with('<');
        return {errc::bad_message, "the node answers with HTTP status " + std::to_string(status) +
                                       (location.empty() ? "" : ", which leads to ") +
                                       std::string(location) + (is_reason ? ": " : "") +
                                       std::string(is_reason ? body : "")};
    }
    return {errc_named(code->get_string()), std::string(detail->get_string())};
}

std::string target_of(std::initializer_list<std::string_view> path,
                      std::initializer_list<std::pair<std::string_view, std::string_view>> query) {
    std::string out = "/v1";
    for (std::string_view part : path) out += "/" + percent_encoded(part);
    char mark = '?';
    for (const auto& [name, content] : query) {
        if (content.empty()) continue;
        out += std::exchange(mark, '&') + percent_encoded(name) + "=" + percent_encoded(content);
    }
    return out;
}

struct client::state {
    explicit state(std::string directory_or_url) : where(std::move(directory_or_url)) {}

    const std::string where; // the control socket's path, or a URL
    std::string host = "localhost";
    std::string bearer_token;
    std::string area;
    std::string authorities;
    bool wants_plain_token = false; // see asks_for_token
    bool is_denied = false;         // the last try at the control socket: waiting does not help
    net::io_context context{1};
    std::unique_ptr<beast_stream> stream;
    beast::flat_buffer buffer;
    steady::time_point last_used;
    std::optional<std::chrono::milliseconds> answers_within;

    [[nodiscard]] std::string place() const { return is_url(where) ? where : path_text(where); }
    [[nodiscard]] int socket() const { return descriptor_of(stream->below().socket()); }

    result<void> connect() {
        buffer.clear();
        last_used = steady::now();
        return is_url(where) ? connect_to_url()
               : is_windows  ? connect_to_port()
                             : connect_to_socket();
    }
    result<void> connect_to_port() {
        auto address = read_control_address(where);
        is_denied = !address && address.error().code != errc::not_found &&
                    path_exists(parent_folder(where));
        if (is_denied)
            return fail(errc::unreachable,
                        "only the user that a node runs as, and administrators, may ask it: " +
                            address.error().detail);
        if (!address) return no_node(reason_of(address.error(), where));
        // A copy of the directory has the file of the original's node.
        if (!is_locked(where)) return no_node("no node holds that file");
        bearer_token = address->token;
        const net::ip::tcp::endpoint there(net::ip::address_v4::loopback(), address->port);
        byte_stream::socket_type made(context);
        error_code failure = open_socket(made, {there.protocol().family(), 0});
        if (!failure) made.connect(there, failure);
        if (failure) return no_node(failure.message());
        made.set_option(net::ip::tcp::no_delay(true), failure);
        made.set_option(net::socket_base::linger(true, 0), failure); // a reset ends a query
        auto secured = begin_tls(std::make_unique<plain_stream>(std::move(made)), host);
        is_denied = !secured;
        return secured ? secured : fail(errc::unreachable, secured.error().detail);
    }
    result<void> connect_to_socket() {
        byte_stream::socket_type made(context);
        error_code failure = open_socket(made, {AF_UNIX, 0});
        // A node that hangs takes no more connections at some point.
        if (!failure) limit_send_time(descriptor_of(made), hello_max);
        if (!failure) made.connect(net::local::stream_protocol::endpoint(where), failure);
        if (!failure) {
            stream =
                std::make_unique<beast_stream>(std::make_unique<plain_stream>(std::move(made)));
            return {};
        }
        is_denied = failure == net::error::access_denied;
        if (is_denied) {
            std::string owner = owner_of(where);
            return fail(errc::unreachable,
                        "you may not ask the node at " + path_text(where) + ": only " +
                            (owner.empty() ? "the user that it runs as" : "'" + owner + "'") +
                            " and root may, for example with sudo" +
                            (owner.empty() ? "" : " -u " + owner));
        }
        return no_node(failure.message());
    }
    [[nodiscard]] result<void> no_node(const std::string& why) const {
        std::string directory = where.substr(0, where.rfind('/'));
        std::string silent = "no node answers at " + path_text(where) + " (" + why;
        if (is_locked(directory + "/lock"))
            return fail(errc::unreachable,
                        silent +
                            "), though a process has locked that directory: it is starting or "
                            "stopping, or it is not 'weft serve', and does not call weft::serve");
        return fail(errc::unreachable,
                    silent + "); start one with 'weft serve --dir DIR', or name the directory "
                             "of a running one with --dir or WEFT_DIR");
    }
    result<void> connect_to_url() {
        auto url = boost::urls::parse_uri(where);
        if (!url || url->host().empty())
            return fail(errc::invalid_argument,
                        where + ": invalid URL of a node; expected https://HOST:PORT");
        bool secured = url->scheme() == "https";
        std::uint16_t usual = secured ? 443 : 80;
        std::uint16_t port = url->port_number() == 0 ? usual : url->port_number();
        host = host_header(url->host_address(), port, usual);
        constexpr std::uint32_t patience_ms = 10'000;
        auto found = look_up_within(patience_ms, url->host_address(), port);
        std::string why = found.problem;
        bool refused = false;
        for (const auto& one : found.at) {
            bool exposes_token = !secured && !bearer_token.empty() &&
                                 !is_this_machine(one.address()) && !plain_http_allowed() &&
                                 !wants_plain_token;
            if (exposes_token && !pin_in_access_token(bearer_token).empty())
                return refuse_unencrypted();
            byte_stream::socket_type made(context);
            error_code failure = open_socket(made, {one.protocol().family(), 0});
            if (!failure) {
                failure = net::error::timed_out;
                made.async_connect(one, [&](const error_code& how) { failure = how; });
                context.restart();
                context.run_for(std::chrono::milliseconds(patience_ms));
            }
            if (failure) {
                why = failure.message();
                refused = failure == net::error::connection_refused;
                continue;
            }
            auto plain = std::make_unique<plain_stream>(std::move(made));
            if (secured) return begin_tls(std::move(plain), url->host_address());
            stream = std::make_unique<beast_stream>(std::move(plain));
            if (exposes_token && !asks_for_token()) return refuse_unencrypted();
            wants_plain_token = wants_plain_token || exposes_token;
            return {};
        }
        return fail(errc::unreachable,
                    where + ": " + why +
                        (refused ? "; a node listens there if it was started with --http" : ""));
    }
    // Whether the node asks for an access token over http:, as one that was started with --insecure-listen
    // does. Only such a node is sent a token in the clear, and only a token without the pin of a cluster's
    // HTTPS key.
    bool asks_for_token() {
        http::request<http::empty_body> request{http::verb::get, "/v1/status", 11};
        request.set(http::field::host, host);
        error_code failure;
        http::write(*stream, request, failure);
        constexpr int patience_ms = 5'000;
        if (failure || !is_readable(socket(), patience_ms)) return false;
        http::response_parser<http::string_body> answer;
        answer_deadline patience([this] { end_connection(socket()); }, hello_max);
        while (!failure && !answer.is_done()) read_part(*stream, buffer, answer, failure);
        return !failure && answer.get().result() == http::status::unauthorized;
    }
    [[nodiscard]] result<void> refuse_unencrypted() const {
        return fail(errc::invalid_argument,
                    where + ": http: would send the token to another machine unencrypted" +
                        (pin_in_access_token(bearer_token).empty()
                             ? ""
                             : ", and this cluster speaks HTTPS") +
                        "; say https" + where.substr(where.find(':')) +
                        ", or add --insecure-http if the network is private");
    }
    result<void> begin_tls(std::unique_ptr<byte_stream> plain, const std::string& name) {
        auto how = is_url(where) ? client_context(authorities) : pinned_context();
        if (!how) return fail(how.error());
        auto made = std::make_unique<tls_stream>(std::move(plain), *how, true);
        // If the user named authorities, they decide, and the token's pin is ignored.
        made->expect(name, authorities.empty() ? pin_in_access_token(bearer_token) : std::string());
        int handle = descriptor_of(made->socket());
        answer_deadline patience([handle] { end_connection(handle); }, hello_max);
        if (auto greeted = made->greet_here(); !greeted) {
            error why = patience.explain(greeted.error());
            bool refused = why.detail == greeted.error().detail;
            return fail(why.code, where + ": " + why.detail +
                                      (bearer_token.empty() && refused
                                           ? ". With --token-file, the access token identifies the "
                                             "certificate to trust"
                                           : ""));
        }
        stream = std::make_unique<beast_stream>(std::move(made));
        return {};
    }
    // Whether the node has closed the connection. It closes idle ones, and sooner when it has many. A node
    // sends nothing unasked, so over TLS any waiting bytes are its goodbye. Without TLS, bytes that it sent
    // before closing are left to be read.
    [[nodiscard]] bool is_closed() {
        const bool is_secured = is_url(where) ? where.starts_with("https:") : is_windows;
        return is_readable(socket(), 0) && (is_secured || !next_byte(socket()));
    }
    [[nodiscard]] error lost(const error_code& failure) const {
        return {errc::unreachable, "the node at " + place() + " went away (" + failure.message() +
                                       "); whether it did what was asked is not known"};
    }
    result<void> reconnect_if_stale() {
        bool is_old = last_used == steady::time_point() ||
                      steady::now() - last_used > std::chrono::seconds(30) || is_closed();
        return is_old ? connect() : result<void>();
    }
    // A deadline that ends the call when the node hangs, or when the call's time is over.
    [[nodiscard]] std::unique_ptr<answer_deadline> patience(std::string_view method,
                                                            std::chrono::seconds pause) {
        auto usual = method == "GET" && pause == pause_max ? reading_max : for_ever;
        return std::make_unique<answer_deadline>([this] { end_connection(socket()); },
                                                 answers_within.value_or(usual), pause,
                                                 [this] { return lives(); });
    }
    // Asks /livez on another connection. Any answer shows that the node lives, except one that says it is
    // stuck.
    [[nodiscard]] bool lives() const {
        state other(where);
        other.bearer_token = bearer_token;
        other.authorities = authorities;
        other.wants_plain_token = wants_plain_token;
        if (!other.connect()) return false;
        answer_deadline some([&other] { end_connection(other.socket()); }, sign_of_life_max);
        http::response_parser<http::string_body> answer;
        error_code failure;
        if (!other.send("GET", "/livez", {})) return false;
        while (!failure && !answer.is_done())
            read_part(*other.stream, other.buffer, answer, failure);
        return !failure && !is_stuck(answer.get().body());
    }
    [[nodiscard]] http::request<http::string_body> request_for(std::string_view method,
                                                               std::string_view target) const {
        std::string whole(target);
        if (!area.empty())
            whole += (whole.find('?') == whole.npos ? "?area=" : "&area=") + percent_encoded(area);
        http::request<http::string_body> request{http::string_to_verb(method), whole, 11};
        request.set(http::field::host, host);
        if (!bearer_token.empty())
            request.set(http::field::authorization, "Bearer " + bearer_token);
        return request;
    }
    // Reads the header of an answer. Unless its status is below 300, reads the refusal.
    result<void> read_header(http::response_parser<http::empty_body>& header) {
        header.body_limit(boost::none);
        error_code failure;
        http::read_header(*stream, buffer, header, failure);
        if (failure) return fail(lost(failure));
        if (header.get().result_int() < 300) return {};
        http::response_parser<http::string_body> refused(std::move(header));
        while (!failure && !refused.is_done()) read_part(*stream, buffer, refused, failure);
        if (failure) return fail(lost(failure));
        const auto& answer = refused.get();
        return fail(
            error_in_answer(answer.body(), answer.result_int(), answer[http::field::location]));
    }
    // Reads the body behind that header, until it ends or `take` says false.
    error_code read_body(http::response_parser<http::empty_body>&& header, std::size_t piece_bytes,
                         const std::function<bool(std::string_view)>& take) {
        http::response_parser<http::buffer_body> parser(std::move(header));
        std::string part(piece_bytes, '\0');
        buffer.reserve(piece_bytes);
        while (!parser.is_done()) {
            parser.get().body().data = part.data();
            parser.get().body().size = part.size();
            error_code failure;
            read_part(*stream, buffer, parser, failure);
            if (failure && failure != http::error::need_buffer) return failure;
            if (!take({part.data(), part.size() - parser.get().body().size})) break;
        }
        return {};
    }
    result<void> send(std::string_view method, std::string_view target, std::string body) {
        auto request = request_for(method, target);
        request.body() = std::move(body);
        request.prepare_payload();
        error_code failure;
        http::write(*stream, request, failure);
        // A node that refuses the connection answers and closes it before it reads; the answer says why.
        bool closed = failure == net::error::broken_pipe || failure == net::error::connection_reset;
        if (failure && !closed) return fail(lost(failure));
        return {};
    }
};

client::client(std::unique_ptr<state> owned) : state_(std::move(owned)) {}
client::client(client&&) noexcept = default;
client& client::operator=(client&&) noexcept = default;
client::~client() = default;

result<client> client::connect(const std::string& directory, std::chrono::milliseconds most) {
    if (is_url(directory)) {
        auto remote = std::make_unique<state>(directory);
        if (const std::string file = environment_variable("WEFT_TOKEN_FILE").value_or("");
            !file.empty()) {
            auto text = read_access_token(file);
            if (!text) return fail(text.error());
            remote->bearer_token = std::move(*text);
            static std::once_flag once; // some commands connect several times
            std::call_once(once, [&file] { warn_of_exposed(file); });
        }
        remote->authorities = environment_variable("WEFT_TLS_CA").value_or("");
        if (auto connected = remote->connect(); !connected) return fail(connected.error());
        return client(std::move(remote));
    }
    auto owned = std::make_unique<state>(control_path_in(directory));
    if (auto fits = check_socket_path(owned->where); !fits) return fail(fits.error());
    // A node that has just been started is waited for.
    auto began = steady::now();
    for (;;) {
        auto connected = owned->connect();
        if (connected) return client(std::move(owned));
        if (is_windows && owned->is_denied) return fail(connected.error());
        // A node that holds the lock may still be reading its log, so it gets more time.
        bool starts = !owned->is_denied && is_locked(directory + "/lock");
        auto patience = starts ? std::max(most, start_wait) : start_wait;
        if (steady::now() - began > patience) return fail(connected.error());
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
}

result<client> client::connect(const std::string& directory, std::string area) {
    auto out = connect(directory);
    if (out) out->use_area(std::move(area));
    return out;
}

void client::use_area(std::string name) { state_->area = std::move(name); }

result<json::value> client::ask(std::string_view method, std::string_view target,
                                const std::string& body) {
    auto text = ask_text(method, target, body);
    if (!text) return fail(text.error());
    auto parsed = parse_json(*text, verbatim::values);
    if (!parsed) return fail(errc::bad_message, "the node's answer is " + parsed.error().detail);
    return parsed;
}

namespace {

// Prints the warning in the answer to a write, once for a command.
void pass_warning_on(const std::string& answer) {
    static std::atomic<bool> printed = false;
    if (!answer.starts_with(R"({"warning":")") || printed.exchange(true)) return;
    if (auto parsed = parse_json(answer))
        std::fprintf(stderr, "weft: warning: %s\n", parsed->at("warning").as_string().c_str());
}

} // namespace

result<std::string> client::ask_text(std::string_view method, std::string_view target,
                                     const std::string& body) {
    auto give_up = steady::now() + std::chrono::milliseconds(limits::first_answer_ms_max);
    for (;;) {
        if (auto ready = state_->reconnect_if_stale(); !ready) return fail(ready.error());
        auto patience = state_->patience(method, pause_max);
        auto gave_up = [&](const error& lost) {
            error why = patience->explain(lost);
            if (method != "GET" && patience->is_over())
                why.detail += "; whether it did what was asked is not known";
            return fail(std::move(why));
        };
        if (auto sent = state_->send(method, target, body); !sent) return gave_up(sent.error());
        http::response_parser<http::string_body> parser;
        parser.body_limit(boost::none);
        error_code failure;
        while (!failure && !parser.is_done()) {
            read_part(*state_->stream, state_->buffer, parser, failure);
            patience->heard();
        }
        if (failure) return gave_up(state_->lost(failure));
        state_->last_used = parser.keep_alive() ? steady::now() : steady::time_point();
        auto& response = parser.get();
        if (response.result() == http::status::ok) {
            if (method != "GET") pass_warning_on(response.body());
            return std::move(response.body());
        }
        error why = error_in_answer(response.body(), response.result_int(),
                                    response[http::field::location]);
        // The node has not reached a peer of its own yet, perhaps because both have just started.
        if (why.code != errc::unreachable || steady::now() > give_up) return fail(std::move(why));
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
}

result<void> client::stream(std::string_view target,
                            const std::function<bool(std::string_view line)>& take) {
    if (auto ready = state_->reconnect_if_stale(); !ready) return ready;
    auto patience = state_->patience("GET", pause_max);
    if (auto sent = state_->send("GET", target, {}); !sent)
        return fail(patience->explain(sent.error()));
    http::response_parser<http::empty_body> header;
    if (auto begun = state_->read_header(header); !begun)
        return fail(patience->explain(begun.error()));
    patience = state_->patience("GET", quiet_stream);
    constexpr std::size_t lines_bytes = 16'384;
    std::string line;
    error_code failure =
        state_->read_body(std::move(header), lines_bytes, [&](std::string_view fresh) {
            patience->heard();
            for (std::size_t end = 0; (end = fresh.find('\n')) != std::string_view::npos;
                 fresh.remove_prefix(end + 1)) {
                line += fresh.substr(0, end);
                if (!take(std::exchange(line, {}))) return false;
            }
            line += fresh;
            return true;
        });
    if (!failure) return {};
    return fail(
        patience->explain({errc::unreachable, "the node at " + state_->place() + " went away (" +
                                                  failure.message() + ")"}));
}

// The node refuses before the body where it can, and else as soon as it knows.
result<json::value> client::upload(std::string_view target, std::optional<std::uint64_t> size,
                                   const body_source& read) {
    if (auto ready = state_->reconnect_if_stale(); !ready) return fail(ready.error());
    state_->last_used = {}; // an upload that is given up spoils the connection
    auto patience = state_->patience("PUT", pause_max);
    auto request = state_->request_for("PUT", target);
    request.set(http::field::expect, "100-continue");
    size ? request.content_length(*size) : request.chunked(true);
    error_code failure;
    http::request_serializer<http::string_body> head(request);
    http::write_header(*state_->stream, head, failure);
    http::response_parser<http::empty_body> go_on;
    if (auto may = state_->read_header(go_on); !may) return fail(patience->explain(may.error()));

    std::string piece(file_piece_bytes, '\0');
    for (std::uint64_t left = size.value_or(UINT64_MAX);
         !failure && left > 0 && !is_readable(state_->socket(), 0);) {
        auto got = read(
            {piece.data(), static_cast<std::size_t>(std::min<std::uint64_t>(piece.size(), left))});
        if (got && *got == 0 && size)
            got = fail(errc::io_failed, "the file became shorter while it was read");
        if (!got) return fail(got.error());
        auto data = net::buffer(piece.data(), *got);
        size       ? net::write(*state_->stream, data, failure)
        : *got > 0 ? net::write(*state_->stream, http::make_chunk(data), failure)
                   : net::write(*state_->stream, http::make_chunk_last(), failure);
        left = *got == 0 ? 0 : left - *got;
        patience->heard();
    }
    http::response_parser<http::empty_body> header;
    if (auto taken = state_->read_header(header); !taken)
        return fail(patience->explain(taken.error()));
    std::string text;
    failure = state_->read_body(std::move(header), file_piece_bytes, [&](std::string_view some) {
        text += some;
        return true;
    });
    if (failure) return fail(patience->explain(state_->lost(failure)));
    pass_warning_on(text);
    return parse_json(text, verbatim::values);
}

result<void> client::download(std::string_view target, std::uint64_t offset,
                              const std::function<result<void>(std::string_view)>& take) {
    if (auto ready = state_->reconnect_if_stale(); !ready) return ready;
    state_->last_used = {};
    auto patience = state_->patience("GET", quiet_stream);
    auto request = state_->request_for("GET", target);
    if (offset > 0) request.set(http::field::range, "bytes=" + std::to_string(offset) + "-");
    error_code failure;
    http::write(*state_->stream, request, failure);
    http::response_parser<http::empty_body> header;
    if (auto begun = state_->read_header(header); !begun)
        return fail(patience->explain(begun.error()));
    if ((offset > 0) != (header.get().result() == http::status::partial_content))
        return fail(errc::bad_message,
                    "a proxy before the node has not passed the header Range on");
    result<void> taken;
    failure = state_->read_body(std::move(header), file_piece_bytes, [&](std::string_view some) {
        patience->heard();
        taken = take(some);
        return taken.has_value();
    });
    return failure ? fail(errc::link_lost, "the answer ended early (" + failure.message() + ")")
                   : taken;
}

void client::interrupt() { end_connection(socket()); }

int client::socket() const { return state_->socket(); }

void client::answers_within(std::chrono::milliseconds most) { state_->answers_within = most; }

answer_deadline::answer_deadline(std::function<void()> end, milliseconds most, milliseconds pause,
                                 std::function<bool()> lives)
    : end_(std::move(end)), lives_(std::move(lives)), most_(most),
      watch_([this, pause](const std::stop_token& done) { watch(done, pause); }) {}

void answer_deadline::watch(const std::stop_token& done, milliseconds pause) {
    std::mutex lock;
    std::condition_variable_any wake;
    std::unique_lock hold(lock);
    auto asked_at = heard_at_.load();
    for (;;) {
        auto heard = heard_at_.load();
        auto end = heard + most_;
        if (lives_) end = std::min(end, std::max(heard, asked_at) + pause);
        wake.wait_until(hold, done, end, [] { return false; });
        if (done.stop_requested()) return;
        auto now = steady::now();
        if (now < end || heard != heard_at_.load()) continue;
        if (now < heard + most_ && lives_ && lives_()) {
            asked_at = steady::now();
            continue;
        }
        if (done.stop_requested()) return;
        silent_s_ = std::chrono::round<std::chrono::seconds>(
                        now < heard + most_ ? steady::now() - heard : most_)
                        .count();
        return end_();
    }
}

error answer_deadline::explain(error why) const {
    if (silent_s_ < 0) return why;
    return {errc::unreachable, "the node has not answered for " + std::to_string(silent_s_) +
                                   " s: it hangs, or is stopped"};
}

} // namespace weft
