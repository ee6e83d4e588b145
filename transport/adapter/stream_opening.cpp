#include "transport/adapter/stream_opening.hpp"

#include "base/system/threads.hpp"
#include "transport/adapter/adopted_stream.hpp"
#include "transport/registry.hpp"

#include <atomic>
#include <exception>
#include <mutex>
#include <utility>

namespace weft {

struct stream_opening::inbox {
    std::mutex mutex;         // the loop holds it to change `run`, other threads to read it
    asio_loop* run = nullptr; // null once nobody waits
    std::string url;
    std::function<void(opened)> done;

    void take(result<own_stream> stream) {
        if (run == nullptr) return;
        opened out = stream ? adopted_stream::of(context_of(*run), std::move(*stream))
                            : fail(stream.error());
        if (!out && out.error().code != errc::invalid_argument)
            out.error().code = errc::unreachable;
        if (!out) out.error().detail.insert(0, url + ": ");
        std::exchange(done, nullptr)(std::move(out));
    }
};

// Brings the first answer to the loop. If the application drops it unused, that is an answer, too: the
// address would never be opened again otherwise.
class stream_opening::reply {
public:
    explicit reply(std::shared_ptr<inbox> to) : to_(std::move(to)) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~reply() { give(fail(errc::unreachable, "`open_async` has dropped its `done` unused")); }
    reply(const reply&) = delete;
    reply& operator=(const reply&) = delete;

    void give(result<own_stream> stream) {
        if (is_given_.exchange(true)) return;
        const auto kept = std::make_shared<result<own_stream>>(std::move(stream));
        const std::lock_guard hold(to_->mutex);
        if (to_->run != nullptr) to_->run->post([to = to_, kept] { to->take(std::move(*kept)); });
    }

private:
    std::shared_ptr<inbox> to_;
    std::atomic<bool> is_given_ = false;
};

stream_opening::stream_opening(asio_loop& run, const own_streams& source, const std::string& url,
                               std::function<void(opened)> done)
    : inbox_(std::make_shared<inbox>()) {
    inbox_->run = &run;
    inbox_->url = url;
    inbox_->done = std::move(done);
    auto call = [open = source.how.open, open_async = source.more.open_async,
                 address = std::string(url_rest(url)), answer = std::make_shared<reply>(inbox_)] {
        try {
            if (!open_async) return answer->give(open(address));
            open_async(address,
                       [answer](result<own_stream> made) { answer->give(std::move(made)); });
        } catch (const std::exception& why) {
            answer->give(fail(errc::unreachable, why.what()));
        }
    };
    if (source.more.open_async) {
        call();
    } else {
        thread_ = start_thread(std::move(call));
    }
}

// NOLINTNEXTLINE(bugprone-exception-escape): the thread is joinable, and not this one
stream_opening::~stream_opening() {
    if (thread_.joinable()) thread_.join();
    inbox_->done = nullptr;
    const std::lock_guard hold(inbox_->mutex);
    inbox_->run = nullptr;
}

} // namespace weft
