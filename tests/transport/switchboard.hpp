#pragma once
#include "base/system/sockets.hpp"
#include "transport/conformance.hpp"
#include "transport/streams.hpp"

#include <boost/test/unit_test.hpp>

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>
#ifndef _WIN32
#include <unistd.h>
#endif

// Own streams between listeners and dialers of one process.
namespace weft::tests {

using stream_pair = std::pair<own_stream, own_stream>;

inline stream_pair of_sockets() {
    std::array ends{-1, -1};
    (void)open_socket_pair(ends);
    return {own_stream(ends[0]), own_stream(ends[1])};
}

#ifndef _WIN32
inline stream_pair of_pipes() {
    std::array there{-1, -1};
    std::array back{-1, -1};
    if (::pipe(there.data()) != 0 || ::pipe(back.data()) != 0) throw std::runtime_error("no pipe");
    return {own_stream(back[0], there[1]), own_stream(there[0], back[1])};
}
#endif

// Two ports that feed each other. `passes` sees the bytes on their way, and says whether they arrive.
inline stream_pair of_tapped_ports(std::function<bool(byte_view)> passes) {
    struct cable {
        std::function<bool(byte_view)> passes;
        std::mutex mutex = {};
        std::vector<stream_port> ends = {};
        std::array<bytes, 2> under_way = {};

        // False once that end has no more to say.
        bool carry(std::size_t from) {
            bytes& some = under_way.at(from);
            for (;;) {
                const auto fed = static_cast<std::ptrdiff_t>(ends[1 - from].feed(some));
                some.erase(some.begin(), some.begin() + fed);
                if (!some.empty()) return true;
                some.resize(5'000);
                some.resize(ends[from].take(some));
                if (some.empty()) return !ends[from].has_ended();
                if (!passes(some)) some.clear();
            }
        }
    };
    const std::shared_ptr<cable> both(new cable{std::move(passes)});
    auto pump = [both](const stream_port&) {
        const std::lock_guard hold(both->mutex);
        const bool first_goes_on = both->carry(0);
        if (both->carry(1) && first_goes_on) return;
        for (const stream_port& end : both->ends) end.close();
    };
    both->ends = {stream_port(pump), stream_port(pump)};
    return {both->ends[0].stream(), both->ends[1].stream()};
}

inline stream_pair of_ports() {
    return of_tapped_ports([](byte_view) { return true; });
}

enum class opens : std::uint8_t { on_a_thread, without_thread };

inline transport_maker switchboard(const std::function<stream_pair()>& connect,
                                   opens how = opens::on_a_thread, stream_options more = {}) {
    struct board {
        std::mutex mutex;
        std::map<std::string, std::weak_ptr<stream_handler>> listeners;
    };
    auto all = std::make_shared<board>();
    auto open = [all, connect](const std::string& address) -> result<own_stream> {
        const std::lock_guard hold(all->mutex);
        auto accept = all->listeners[address].lock();
        if (!accept) return fail(errc::not_found, "nobody listens");
        stream_pair ends = connect();
        (*accept)(std::move(ends.second));
        return std::move(ends.first);
    };
    auto listen = [all](const std::string& address,
                        stream_handler accept) -> result<std::shared_ptr<void>> {
        const std::lock_guard hold(all->mutex);
        if (!all->listeners[address].expired()) return fail(errc::io_failed, "in use");
        auto kept = std::make_shared<stream_handler>(std::move(accept));
        all->listeners[address] = kept;
        return kept;
    };
    if (how == opens::on_a_thread) return over_streams({open, listen});
    more.open_async = [open](const std::string& address, const stream_reply& done) {
        done(open(address));
    };
    return over_streams({.listen = listen}, more);
}

inline transport_urls own_urls(const std::string& scheme = "own:") {
    return {[scheme, next = 0]() mutable { return scheme + std::to_string(++next); },
            scheme + "nobody",
            {scheme}};
}

inline void expect_conforming(const transport_maker& make, const transport_urls& urls) {
    const auto broken = check_transport(make, urls);
    for (const broken_claim& one : broken) BOOST_ERROR(one.claim << ": " << one.why);
    BOOST_TEST(broken.empty());
}

} // namespace weft::tests
