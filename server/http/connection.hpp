#pragma once
#include "base/limits.hpp"
#include "server/http/control_port.hpp"
#include "server/http/entrance.hpp"
#include "server/http/reader.hpp"
#include "server/http/server.hpp"
#include "server/http/stream.hpp"
#include "server/http/watcher.hpp"

#include <boost/asio.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>

#include <atomic>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

// What the sources of the HTTP server share: server.cpp opens and accepts, connection.cpp answers requests,
// watch.cpp serves watchers.
namespace weft {

struct http_server::state {
    state(api& to, const places& where);

    result<void> listen_unix(const std::string& path);
    result<void> listen_at_control_port(const std::string& path);
    void start();
    // Runs `loop` until the server ends; with `ready_only` it runs only the tasks that are ready. An
    // exception of a task is reported, and the server goes on.
    void run(net::io_context& loop, bool ready_only);
    // Logs an exception that a request caused, and returns the answer to that request. From any thread.
    [[nodiscard]] http_response explain(const std::string& thrown);
    // The same for the end of a coroutine. `end` is null if it threw nothing.
    void explain(const std::exception_ptr& end);
    template <class Acceptor>
    net::awaitable<void> accept(Acceptor* from, entrance* at);
    net::awaitable<void> await_address(net::ip::tcp::acceptor* at, entrance* whose);
    void begin_watch(std::unique_ptr<byte_stream> stream, entrance& at, http_request request,
                     std::string bearer_token);

    api& routes;
    std::function<void(const log_event&)> on_event;
    std::atomic<std::int64_t> exception_logged_s =
        0; // the second in which the last exception was logged
    refusals refused;
    std::shared_ptr<tls_keys> keys; // null without TLS
    net::io_context context{1};
    // Watchers share a thread of their own, so that none of them makes a command wait.
    net::io_context watched{1};
    net::executor_work_guard<net::io_context::executor_type> work{watched.get_executor()};
    std::size_t reading = 0; // watchers for which the replica's loop is reading the log
    std::unique_ptr<net::local::stream_protocol::acceptor> control;
    std::unique_ptr<net::ip::tcp::acceptor> tcp;
    std::unique_ptr<net::ip::tcp::acceptor> probe;
    std::unique_ptr<net::ip::tcp::acceptor> control_by_tcp; // instead of `control`, with:
    std::unique_ptr<control_port> published;
    std::string control_path;
    entrance by_control{""};
    entrance by_tcp{"--http"};
    entrance by_probe{"--probe"};
    std::string url; // of --http, with the port really bound; empty without it
    own_names names;
    std::atomic<std::size_t> supervisors = 0; // connections of 'weft primary run'
    std::atomic<std::size_t> answering = 0;   // requests
    std::atomic<std::size_t> at_writer = 0;   // calls that `writer` runs, or has yet to run
    std::atomic<bool> leaving = false;        // each connection ends with its answer
    std::shared_ptr<buffers> counted;
    std::shared_ptr<newest_change> newest = std::make_shared<newest_change>();
    bool threaded;
    std::optional<net::thread_pool> probe_pool; // for probes
    std::optional<net::thread_pool> readers;    // for api::reads_long
    std::optional<net::thread_pool> asker;      // for api::asks_members
    std::optional<net::thread_pool> writer;     // for api::writes_long
    std::thread thread;
    std::thread watching_thread;
};

// One client's connection; lives as long as `talk` runs.
class http_connection {
public:
    http_connection(std::unique_ptr<byte_stream> over, entrance& at, http_server::state& of,
                    net::io_context& context)
        : stream_(std::make_unique<http_stream>(std::move(over), context)), entrance_(at),
          server_(of), routes_(of.routes), context_(context), buffers_(of.counted),
          newest_(of.newest) {
        ++entrance_.connections;
    }
    http_connection(const http_connection&) = delete;
    http_connection& operator=(const http_connection&) = delete;
    ~http_connection() {
        done_with_body();
        done_with_answer();
        --entrance_.connections;
    }

    // Answers one request after the other until either side ends the connection. `needs_token` says why
    // they need an access token, if they do.
    net::awaitable<void> talk(std::string needs_token);
    // Serves a watch. It has no end of its own, but it ends once `bearer_token` is no longer valid.
    net::awaitable<void> watch(http_request request, std::string bearer_token);

private:
    [[nodiscard]] bool is_at_control_port() const {
        return server_.published && !entrance_.over_tcp();
    }
    [[nodiscard]] std::string token_of_request() const;
    net::awaitable<bool> greet();
    net::awaitable<bool> read();
    net::awaitable<bool> read_some();
    net::awaitable<void> discard_rest();
    net::awaitable<std::optional<http_response>> respond();
    net::awaitable<void> room_for_body();
    void done_with_body();
    void done_with_answer();
    [[nodiscard]] std::size_t reserve_piece();
    [[nodiscard]] boost::asio::awaitable<result<grant>> admit(std::string authorization);
    [[nodiscard]] boost::asio::awaitable<result<void>> check_access_again();
    net::awaitable<http_response> answer(http_request request, bool probe);
    net::awaitable<void> in_turn(std::function<void()> call, bool is_long);
    net::awaitable<http_response> next_step(std::function<void(api::reply_function)> step);
    net::awaitable<std::optional<http_response>> pass_body(http_response wanting);
    net::awaitable<bool> send(http_response response, bool keep_alive);
    net::awaitable<bool> send_pieces(std::string piece,
                                     std::function<void(api::reply_function)> more,
                                     std::optional<std::uint64_t> left);
    net::awaitable<bool> allow_body();
    void find_room_for(http_response& response);
    net::awaitable<bool> catch_up(watcher* to);
    net::awaitable<bool> send_keepalive(watcher* to);
    net::awaitable<bool> end_watch(watcher* to, error why);
    net::awaitable<bool> write_slice(watcher* to);

    std::unique_ptr<http_stream> stream_;
    entrance& entrance_;
    http_server::state& server_;
    api& routes_;
    net::io_context& context_;
    std::shared_ptr<buffers> buffers_;
    std::shared_ptr<newest_change> newest_;
    std::string needs_token_;             // as `talk` got it
    bool asked_before_ = false;           // this connection has had a request
    bool large_body_ = false;             // the body counts in buffers::large_bodies
    std::size_t piece_bytes_ = 0;         // its part of buffers::piece_bytes
    std::string access_token_;            // of the request in progress
    std::size_t body_bytes_ = 0;          // counted for the body in buffers::bytes
    std::size_t answer_bytes_ = 0;        // counted for a large answer, until it is sent
    boost::beast::flat_buffer buffer_;    // what has arrived and was not taken yet
    std::unique_ptr<http_reader> reader_; // of the request in progress
    // The answer to a request that is refused before its body is read.
    std::optional<http_response> refused_;
};

constexpr auto http_idle = std::chrono::milliseconds(limits::http_idle_ms_max);

using string_response = boost::beast::http::response<boost::beast::http::string_body>;
// The response as it is sent.
[[nodiscard]] string_response wire_response(http_response from, bool keep_alive);

} // namespace weft
