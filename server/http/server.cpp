#include "server/http/server.hpp"

#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "base/system/paths.hpp"
#include "base/system/threads.hpp"
#include "base/unreadable_block.hpp"
#include "server/http/connection.hpp"
#include "transport/own_listener.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_url.hpp"

#include <boost/asio.hpp>
#include <boost/beast/http/write.hpp>

#include <chrono>
#include <memory>
#include <sstream>
#include <thread>
#include <tuple>

namespace weft {
using boost::system::error_code;

namespace {

error io_error(const std::string& what, const error_code& failure) {
    return {errc::io_failed, what + ": " + failure.message()};
}

std::string url_of(const std::unique_ptr<net::ip::tcp::acceptor>& at, bool secured = false) {
    if (!at) return {};
    error_code ignored;
    std::ostringstream out;
    out << (secured ? "https://" : "http://") << at->local_endpoint(ignored);
    return out.str();
}

} // namespace

result<void> check_socket_path(const std::string& path) {
    if (is_windows || path.size() <= unix_path_bytes_max) return {};
    return fail(errc::invalid_argument,
                "the control socket's path " + path + " has " + std::to_string(path.size()) +
                    " bytes, and the system allows " + std::to_string(unix_path_bytes_max) +
                    "; give a shorter --dir, for example a symbolic link to it");
}

result<void> http_server::state::listen_unix(const std::string& path) {
    if (auto fits = check_socket_path(path); !fits) return fits;
    net::local::stream_protocol::socket trial(context);
    error_code unused_path;
    trial.connect(path, unused_path);
    if (!unused_path)
        return fail(errc::io_failed,
                    "control socket " + path + ": the replica is served there already");
    (void)remove_file(path);
    control = std::make_unique<net::local::stream_protocol::acceptor>(context);
    auto& made = *control;
    error_code failure = open_socket(made, net::local::stream_protocol());
    if (!failure && !bind_for_owner(descriptor_of(made), path)) failure = last_socket_failure();
    if (!failure) made.listen(net::socket_base::max_listen_connections, failure);
    if (failure) return fail(io_error("control socket " + path, failure));
    control_path = path_from(working_directory(), path); // the application may change its directory
    return {};
}

result<void> http_server::state::listen_at_control_port(const std::string& path) {
    // This port has a token of its own, so it need not ask for users.
    auto listens = listen_at(context, by_control, "127.0.0.1:0", false, true);
    if (!listens) return fail(listens.error());
    control_by_tcp = std::move(*listens);
    error_code ignored;
    auto made = control_port::publish(path, control_by_tcp->local_endpoint(ignored).port());
    if (!made) return fail(made.error());
    published = std::move(*made);
    control_path = path;
    return {};
}

http_server::state::state(api& to, const places& where)
    : routes(to), on_event(where.on_event), refused(where.on_event), keys(where.keys),
      names(where.names), counted(std::make_shared<buffers>(where.bytes_max, to.buffered_bytes)),
      threaded(where.threads) {
    if (!threaded) return;
    with_signals_blocked([this] {
        probe_pool.emplace(1);
        readers.emplace(limits::http_readers);
        asker.emplace(1);
        writer.emplace(1);
    });
}

// The socket is open already. This only logs the wait.
net::awaitable<void> http_server::state::await_address(net::ip::tcp::acceptor* at,
                                                       entrance* whose) {
    error_code gone;
    auto where = at->local_endpoint(gone);
    std::ostringstream option;
    option << whose->option << " " << where;
    if (on_event) on_event(address_is_missing(option.str()));
    net::steady_timer pause(context);
    do {
        pause.expires_after(address_poll_interval);
        co_await pause.async_wait(no_throw);
    } while (!is_here(where.address()));
    if (on_event) on_event(address_is_here(option.str()));
}

void http_server::state::start() {
    if (control) net::co_spawn(context, accept(control.get(), &by_control), net::detached);
    if (control_by_tcp)
        net::co_spawn(context, accept(control_by_tcp.get(), &by_control), net::detached);
    if (tcp) net::co_spawn(context, accept(tcp.get(), &by_tcp), net::detached);
    if (probe) net::co_spawn(context, accept(probe.get(), &by_probe), net::detached);
    for (auto [at, whose] : {std::pair(tcp.get(), &by_tcp), std::pair(probe.get(), &by_probe)})
        if (whose->missing) net::co_spawn(context, await_address(at, whose), net::detached);
    if (!threaded) return;
    thread = start_thread([this] { run(context, false); });
    watching_thread = start_thread([this] { run(watched, false); });
}

void http_server::state::run(net::io_context& loop, bool ready_only) {
    for (bool done = false; !done;) {
        try {
            if (ready_only) {
                loop.poll();
            } else {
                loop.run();
            }
            done = true;
        } catch (const std::exception& why) {
            (void)explain(why.what());
        }
    }
}

http_response http_server::state::explain(const std::string& thrown) {
    if (thrown.ends_with(unreadable_block::remedy)) return refusal(500, {errc::io_failed, thrown});
    auto now = std::chrono::steady_clock::now().time_since_epoch();
    std::int64_t second = std::chrono::duration_cast<std::chrono::seconds>(now).count();
    if (on_event && exception_logged_s.exchange(second) != second)
        on_event(
            {severity::error, "http.threw",
             "a request led to an exception: " + thrown +
                 ". The node goes on. This is a fault of weft: please report it with the request"});
    return refusal(500,
                   {errc::aborted, "the request led to an exception inside the node: " + thrown +
                                       ". Whether it did what was asked is not known"});
}

void http_server::state::explain(const std::exception_ptr& end) {
    try {
        if (end) std::rethrow_exception(end);
    } catch (const std::exception& why) {
        (void)explain(why.what());
    }
}

// The socket goes over to the watchers' thread.
void http_server::state::begin_watch(std::unique_ptr<byte_stream> stream, entrance& at,
                                     http_request request, std::string bearer_token) {
    error_code failure;
    auto& socket = stream->socket();
    auto kind = socket.local_endpoint(failure).protocol();
    if (failure) return; // the client is gone
    socket = byte_stream::socket_type(watched, kind, socket.release());
    socket.non_blocking(true, failure);
    ++at.watching;
    auto fresh = std::make_shared<http_connection>(std::move(stream), at, *this, watched);
    net::co_spawn(watched, fresh->watch(std::move(request), std::move(bearer_token)),
                  [this, fresh](const std::exception_ptr& end) { explain(end); });
}

template <class Acceptor>
net::awaitable<void> http_server::state::accept(Acceptor* from, entrance* at) {
    for (;;) {
        net::generic::stream_protocol::socket socket(context);
        error_code failure = co_await accept_socket(*from, socket);
        if (failure == net::error::operation_aborted) co_return;
        if (failure) { // no descriptors left, most likely
            net::steady_timer pause(context, std::chrono::milliseconds(100));
            co_await pause.async_wait(no_throw);
            continue;
        }
        std::size_t connections = at->connections;
        std::string where = at->over_tcp() ? "HTTP over TCP" : control_path;
        std::size_t spare = limits::files_for_disk + (at->over_tcp() ? limits::files_for_owner : 0);
        bool too_many = connections == limits::http_connections_max;
        if (too_many || !leaves_free(descriptor_of(socket), spare)) {
            std::string why = too_many ? "there are " + std::to_string(connections) +
                                             " connections already; close some that you do not "
                                             "need, such as those of 'weft watch'"
                                       : std::string(too_many_files);
            refused.add(where, why);
            std::ostringstream busy;
            string_response answer =
                wire_response(refusal(503, {errc::over_limit, where + ": " + why}), false);
            if (next_byte(descriptor_of(socket)) == 'H') answer.body().clear(); // HEAD
            busy << answer;
            error_code ignored;
            socket.non_blocking(true, ignored);
            socket.write_some(net::buffer(busy.str()), ignored);
            continue;
        }
        std::string needs_token = at->why_token_is_needed(descriptor_of(socket));
        auto fresh = std::make_shared<http_connection>(
            std::make_unique<plain_stream>(std::move(socket)), *at, *this, context);
        net::co_spawn(context, fresh->talk(std::move(needs_token)),
                      [this, fresh](const std::exception_ptr& end) { explain(end); });
    }
}

result<std::unique_ptr<http_server>> http_server::open(api& routes, const places& where) {
    auto owned = std::make_unique<state>(routes, where);
    owned->by_tcp.idle = std::chrono::milliseconds(where.idle_ms);
    for (auto [at, address, into] : {std::tuple(&owned->by_tcp, &where.tcp, &owned->tcp),
                                     std::tuple(&owned->by_probe, &where.probe, &owned->probe)}) {
        if (address->empty()) continue;
        auto listens = listen_at(owned->context, *at, *address, where.keys || where.plain,
                                 where.trusts_local_users);
        if (!listens) return fail(listens.error());
        *into = std::move(*listens);
    }
    if (!where.control_path.empty()) {
        auto listens = is_windows ? owned->listen_at_control_port(where.control_path)
                                  : owned->listen_unix(where.control_path);
        if (!listens) return fail(listens.error());
    }
    owned->url = url_of(owned->tcp, owned->by_tcp.open && owned->keys);
    owned->start();
    return std::unique_ptr<http_server>(new http_server(std::move(owned)));
}

http_server::http_server(std::unique_ptr<state> owned) : state_(std::move(owned)) {}

http_server::~http_server() {
    state_->routes.stop_queries();
    state_->context.stop();
    state_->watched.stop();
    if (state_->threaded) state_->thread.join();
    if (state_->threaded) state_->watching_thread.join();
    if (state_->control) (void)remove_file(state_->control_path);
}

std::string http_server::tcp_url() const { return state_->url; }
std::string http_server::probe_url() const { return url_of(state_->probe); }

void http_server::finish(std::chrono::milliseconds patience) {
    state_->leaving = true;
    auto end = std::chrono::steady_clock::now() + patience;
    while (state_->answering > 0 && std::chrono::steady_clock::now() < end)
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

void http_server::run_ready() {
    state_->run(state_->context, true);
    state_->run(state_->watched, true);
}

void http_server::on_each_thread(const std::function<void()>& what) {
    net::post(state_->context, what);
    net::post(state_->watched, what);
    if (state_->probe_pool) net::post(*state_->probe_pool, what);
    if (state_->asker) net::post(*state_->asker, what);
    if (state_->writer) net::post(*state_->writer, what);
    for (std::size_t left = state_->readers ? limits::http_readers : 0; left > 0; --left)
        net::post(*state_->readers, what);
}

bool http_server::has_supervisors() const { return state_->supervisors > 0; }

std::size_t http_server::clients() const {
    return state_->by_control.connections + state_->by_tcp.connections - state_->supervisors;
}

} // namespace weft