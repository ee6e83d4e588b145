#pragma once
#if __cplusplus < 202002L
#error "weft needs C++20 or later: compile with -std=c++20"
#else

// The waits of a replica for the completion tokens of your own Boost.Asio: docs/embedding.md.
//
//   weft::result<void> stored = co_await weft::acknowledged(*made).async(asio::use_awaitable);
#include "replica/api/waits.hpp" // IWYU pragma: export

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/version.hpp>
#if BOOST_VERSION >= 107700 // earlier versions have no cancellation slots
#include <boost/asio/associated_cancellation_slot.hpp>
#endif

#include <memory>
#include <utility>

namespace weft {

template <class T>
template <class Token>
auto deferred_result<T>::async(Token&& token) const {
    namespace asio = boost::asio;
    auto initiate = [](auto handler, const deferred_result& what) {
#if BOOST_VERSION >= 107700
        auto slot = asio::get_associated_cancellation_slot(handler);
#endif
        auto work = asio::make_work_guard(asio::get_associated_executor(handler));
        // A callback must be copyable, and a handler need not be.
        using held = std::pair<decltype(handler), decltype(work)>;
        auto waiting = std::make_shared<held>(std::move(handler), std::move(work));
        // The answer is posted, because it may come at once, and in any thread.
        const auto shared = std::make_shared<wait>([waiting](result<T> outcome) {
            const auto executor = waiting->second.get_executor();
            asio::post(executor,
                       [taken = std::move(*waiting), outcome = std::move(outcome)]() mutable {
#if BOOST_VERSION >= 107700
                           asio::get_associated_cancellation_slot(taken.first).clear();
#endif
                           std::move(taken.first)(std::move(outcome));
                       });
        });
#if BOOST_VERSION >= 107700
        if (slot.is_connected()) slot.assign(wait::canceller(shared));
#endif
        what.begin(shared);
    };
    return asio::async_initiate<Token, void(result<T>)>(std::move(initiate), token, *this);
}

} // namespace weft
#endif
