#include "base/limits.hpp"
#include "server/http/connection.hpp"
#include "transport/sockets.hpp"

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/serializer.hpp>
#include <boost/beast/http/write.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

// Answers without end, for clients that watch.
namespace weft {
namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr auto stall = std::chrono::milliseconds(limits::http_stall_ms_max);
// How long a watch outlives its access token, or a replica that has failed.
constexpr std::chrono::seconds watch_check{2};

} // namespace

net::awaitable<void> http_connection::watch(http_request request, std::string bearer_token) {
    struct end_of_watch {
        std::function<void()> end;
        ~end_of_watch() { end(); }
    } watching{[this] { --entrance_.watching; }};
    rented<watcher> box(context_, buffers_, newest_, !request.parameter("from").empty());
    auto subscribed = routes_.watch(
        request, [box = box.shared()](const change_event& change) { box->put(change); },
        [box = box.shared()](std::string line) {
            line.empty() ? box->wake() : box->put(std::move(line));
        },
        [box = box.shared()](error why) { box->end(std::move(why)); });
    if (!subscribed) {
        string_response out = wire_response(refusal(subscribed.error()), false);
        co_await http::async_write(*stream_, out, no_throw);
        co_return;
    }
    end_of_watch at_end{std::move(subscribed->end)};
    box->feed = std::move(subscribed->feed);
    box->alive_every = std::chrono::seconds(subscribed->alive_s);
    bool supervises = api::is_supervisor(request);
    if (supervises) ++server_.supervisors;
    end_of_watch counted{[this, supervises] {
        if (supervises) --server_.supervisors;
    }};

    http::response<http::empty_body> header{http::status::ok, 11};
    header.set(http::field::content_type, "application/x-ndjson");
    header.chunked(true);
    http::response_serializer<http::empty_body> serializer{header};
    stream_->expires_after(http_idle);
    auto [unsent, header_size] = co_await http::async_write_header(*stream_, serializer, no_throw);
    if (unsent) co_return;
    // Whatever the client sends now, an end of stream above all, ends the watch.
    stream_->below().socket().async_wait(net::socket_base::wait_read,
                                         [box = box.shared()](error_code) {
                                             box->gone = true;
                                             box->wake();
                                         });
    stream_->expires_never(); // write_slice waits as long as is right
    while (!box->gone) {
        // A quick client of a tree must not keep the thread.
        if (subscribed->more_lines) co_await net::post(context_, net::use_awaitable);
        box->take();
        if (box->slice.empty() && subscribed->more_lines && !box->gone) {
            if (const auto lines = subscribed->more_lines()) {
                box->append_lines(*lines);
            } else {
                box->end(lines.error());
            }
            if (box->slice.empty()) box->take();
        }
        bool sent = true;
        if (!box->slice.empty()) {
            sent = co_await write_slice(box.shared().get());
        } else if (box->must_catch_up()) {
            sent = co_await catch_up(box.shared().get());
        } else {
            co_await box->woken_by(
                std::min(box->alive_due_at(), std::chrono::steady_clock::now() + watch_check));
            const result<void> still = routes_.check_watch(bearer_token);
            if (still) {
                sent = co_await send_keepalive(box.shared().get());
            } else {
                sent = co_await end_watch(box.shared().get(), still.error());
            }
        }
        if (!sent) co_return;
    }
    box->print_line(chunk_size(0) + "\r\n\r\n");
    co_await write_slice(box.shared().get());
}

// Says that the node lives, if the client has heard nothing for as long as it wanted. False if the link
// broke.
net::awaitable<bool> http_connection::send_keepalive(watcher* to) {
    if (to->gone || std::chrono::steady_clock::now() < to->alive_due_at()) co_return true;
    to->append_lines("{\"alive\":true}\n");
    co_return co_await write_slice(to);
}

// Sends the watcher the changes that were not kept for it, until it has caught up. False if the link broke,
// or the replica was closed.
net::awaitable<bool> http_connection::catch_up(watcher* to) {
    change_feed& feed = *to->feed;
    net::steady_timer pause(context_);
    to->collect();
    feed.collects();
    for (bool all = false; !all && !to->gone;) {
        bool lives = co_await send_keepalive(to);
        if (!lives) co_return false;
        if (feed.reads_state()) {
            auto lines = feed.read_state();
            if (!lines) co_return co_await end_watch(to, lines.error());
            to->append_lines(*lines);
            bool sent = co_await write_slice(to);
            if (!sent) co_return false;
            if (to->must_catch_up()) co_return true; // it took nothing for long, and begins again
            continue;
        }
        // Only one watcher reads the log at a time, so that writers can run on the loop. It also waits
        // for room in the budget. The wait ends: pending changes never fill that room, and a watcher that
        // holds more is writing it out.
        while (server_.reading > 0 || buffers_->watched_bytes > buffers_->third()) {
            pause.expires_after(std::chrono::milliseconds(1));
            co_await pause.async_wait(no_throw);
            bool heard = co_await send_keepalive(to);
            if (!heard) co_return false;
        }
        rented<missed_box> box(context_);
        ++server_.reading;
        feed.ask([box = box.shared()](result<missed_changes> missed) {
            box->missed = std::move(missed);
            box->arrived = true;
            box->wake();
        });
        while (!box->arrived) co_await box->woken();
        --server_.reading;
        auto events = feed.take(std::move(box->missed));
        if (!events) co_return co_await end_watch(to, events.error());
        to->hold(std::move(*events));
        while (!to->from_log.empty()) {
            to->take_from_log();
            bool sent = co_await write_slice(to);
            if (!sent) co_return false;
            if (to->must_catch_up()) co_return true;
        }
        all = feed.passed();
        if (all || !feed.waits()) continue;
        pause.expires_after(std::chrono::milliseconds(5));
        co_await pause.async_wait(no_throw);
    }
    to->append_lines(feed.position_line());
    co_return co_await write_slice(to);
}

net::awaitable<bool> http_connection::end_watch(watcher* to, error why) {
    if (why.code == errc::closed) co_return false;
    to->append_lines(refusal(why).body);
    to->gone = true;
    co_return co_await write_slice(to);
}

// Sends the slice. False if the link broke. A watcher that reads nothing for long loses what is pending for
// it. A watcher of changes then reads them again from the log, whenever it goes on. Other watchers are
// dropped; they get some more time to read the slice and the reason.
net::awaitable<bool> http_connection::write_slice(watcher* to) {
    byte_stream& stream = stream_->below();
    auto moved = std::chrono::steady_clock::now();
    while (!to->slice.empty()) {
        error_code failure;
        std::size_t size = stream.write({net::buffer(to->slice)}, failure);
        to->sent(size);
        if (size > 0) to->last_sent_at = moved = std::chrono::steady_clock::now();
        if (!failure) continue;
        if (!would_block(failure)) co_return false;
        if (!std::exchange(to->waits_to_write, true)) {
            stream.socket().async_wait(
                net::socket_base::wait_write,
                [box = std::static_pointer_cast<watcher>(to->shared_from_this())](error_code) {
                    box->waits_to_write = false;
                    box->wake();
                });
        }
        if (to->feed) {
            if (std::chrono::steady_clock::now() < moved + stall) {
                co_await to->woken_by(moved + stall);
            } else if (to->gone) {
                co_return false;
            } else {
                to->fall_behind();
                co_await to->woken();
            }
            continue;
        }
        bool lost_all = to->reason() && to->next() == nullptr;
        auto patience = lost_all ? http_idle : stall;
        if (std::chrono::steady_clock::now() < moved + patience) {
            co_await to->woken_by(moved + patience);
        } else if (lost_all) {
            co_return false;
        } else {
            to->drop("it read nothing for " + std::to_string(limits::http_stall_ms_max / 1000) +
                     " s");
            moved = std::chrono::steady_clock::now();
        }
    }
    co_return true;
}

} // namespace weft
