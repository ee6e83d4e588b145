#include "transport/name_lookup.hpp"

#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "base/system/threads.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <mutex>
#include <system_error>
#include <thread>

namespace weft {
namespace net = boost::asio;
namespace {

std::atomic<std::size_t> lookups = 0; // threads of this process that ask for a name

// The thread is detached, because the system's resolver cannot be stopped, and may take minutes.
template <class Done>
void look_up_later(const std::string& host, std::uint16_t port, bool to_listen, const Done& done) {
    if (++lookups > limits::name_lookups_max) {
        --lookups;
        return done(found_addresses{{},
                                    "the name server did not answer for " +
                                        std::to_string(limits::name_lookups_max) +
                                        " names that were asked for before; check /etc/resolv.conf",
                                    true});
    }
    try {
        start_thread([=] {
            auto found = look_up(host, port, to_listen);
            --lookups;
            done(found);
        }).detach();
    } catch (const std::system_error& why) {
        --lookups;
        done(
            found_addresses{{}, std::string("no thread to look up the name: ") + why.what(), true});
    }
}

} // namespace

found_addresses look_up(const std::string& host, std::uint16_t port, bool to_listen) {
    streams_reserved meanwhile; // the system's resolver opens files and sockets
    net::io_context own;
    net::ip::tcp::resolver resolver(own);
    boost::system::error_code failure;
    auto flags =
        to_listen ? net::ip::resolver_base::passive : net::ip::resolver_base::address_configured;
    auto all = resolver.resolve(host, std::to_string(port), flags, failure);
    found_addresses out;
    for (const auto& one : all) {
        if (std::find(out.at.begin(), out.at.end(), one.endpoint()) == out.at.end())
            out.at.push_back(one.endpoint());
    }
    if (out.at.empty()) out.problem = failure ? failure.message() : "the name has no address";
    out.may_come = out.at.empty() && failure == net::error::host_not_found_try_again;
    return out;
}

found_addresses look_up_within(std::uint32_t ms_max, const std::string& host, std::uint16_t port,
                               bool to_listen) {
    auto answer = std::make_shared<std::promise<found_addresses>>();
    auto found = answer->get_future();
    look_up_later(host, port, to_listen,
                  [answer](found_addresses all) { answer->set_value(std::move(all)); });
    if (found.wait_for(std::chrono::milliseconds(ms_max)) == std::future_status::ready)
        return found.get();
    return {{}, "the name server did not answer within " + std::to_string(ms_max) + " ms", true};
}

struct name_lookup::state {
    std::mutex mutex;
    net::io_context* context; // null once nobody waits there; under `mutex`
    bool to_listen;
    std::map<std::pair<std::string, std::uint16_t>, std::vector<answer>> waiting; // on its loop
};

name_lookup::name_lookup(net::io_context& context, bool to_listen)
    : state_(std::make_shared<state>()) {
    state_->context = &context;
    state_->to_listen = to_listen;
}

name_lookup::~name_lookup() {
    std::lock_guard hold(state_->mutex);
    state_->context = nullptr;
    state_->waiting.clear();
}

void name_lookup::ask(const std::string& host, std::uint16_t port, answer done) {
    auto& who = state_->waiting[{host, port}];
    who.push_back(std::move(done));
    if (who.size() > 1) return;
    look_up_later(host, port, state_->to_listen,
                  [state = state_, host, port](const found_addresses& found) {
                      std::lock_guard hold(state->mutex);
                      if (state->context == nullptr) return;
                      net::post(*state->context, [state, host, port, found] {
                          auto answered = state->waiting.extract({host, port});
                          if (answered.empty()) return;
                          for (const answer& one : answered.mapped()) one(found);
                      });
                  });
}

} // namespace weft
