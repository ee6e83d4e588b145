#include "transport/adapter/adapter.hpp"

#include "transport/adapter/descriptor_stream.hpp"
#include "transport/asio_loop.hpp"
#include "transport/link_slots.hpp"
#include "transport/registry.hpp"
#include "transport/stream_link.hpp"

#include <boost/asio/steady_timer.hpp>

#include <list>
#include <mutex>
#include <thread>

namespace weft {
namespace net = boost::asio;
namespace {

using opened_stream = result<std::unique_ptr<byte_stream>>;
using link_taker = std::function<void(std::unique_ptr<link>)>;

std::shared_ptr<stream_links> links_for(const transport_context& with) {
    auto out = std::make_shared<stream_links>();
    out->arriving = with.arriving;
    out->events = with.events;
    return out;
}

// One call of the application's `open`, on a thread of its own. Destroying it waits for that call, and `done`
// is not called then.
class opening {
public:
    opening(asio_loop& run, const stream_functions& how, const std::string& url,
            std::function<void(opened_stream)> done)
        : done_(std::make_shared<decltype(done)>(std::move(done))),
          thread_([&run, open = how.open, url, weak = std::weak_ptr(done_)] {
              auto made = std::make_shared<result<own_stream>>(call(open, url));
              run.post([&run, url, weak, made] {
                  auto still = weak.lock();
                  if (!still) return;
                  auto out = *made ? descriptor_stream::of(context_of(run), std::move(**made))
                                   : fail(made->error());
                  if (!out && out.error().code != errc::invalid_argument)
                      out.error().code = errc::unreachable;
                  if (!out) out.error().detail.insert(0, url + ": ");
                  (*still)(std::move(out));
              });
          }) {}

private:
    static result<own_stream> call(const decltype(stream_functions::open)& open,
                                   const std::string& url) {
        try {
            return open(std::string(url_rest(url)));
        } catch (const std::exception& why) {
            return fail(errc::unreachable, why.what());
        }
    }

    std::shared_ptr<std::function<void(opened_stream)>> done_;
    std::jthread thread_;
};

// Listens at a line with two ends. It keeps the line open, and makes a link when the first byte comes.
class line_listener final : public listener {
public:
    line_listener(asio_loop& run, stream_functions how, std::string url,
                  std::shared_ptr<stream_links> shared, link_taker on_link)
        : run_(run), how_(std::move(how)), url_(std::move(url)), shared_(std::move(shared)),
          on_link_(std::move(on_link)), pause_(context_of(run)) {
        open();
    }
    std::string url() const override { return url_; }

private:
    auto while_alive(void (line_listener::*step)()) {
        return [this, step, alive = std::weak_ptr(alive_)](const boost::system::error_code&) {
            if (!alive.expired()) (this->*step)();
        };
    }
    void open_later() {
        pause_.expires_after(std::chrono::milliseconds(250));
        pause_.async_wait(while_alive(&line_listener::open));
    }
    void open() {
        if (in_use_.use_count() > 1) return open_later();
        opening_.emplace(run_, how_, url_, [this](opened_stream made) {
            std::string problem = made ? "" : made.error().detail;
            if (std::exchange(problem_, problem) != problem && !made && shared_->events != nullptr)
                shared_->events->on(
                    {severity::warning, "listen.refused", problem + "; it is tried again"});
            if (!made) return open_later();
            idle_ = std::move(*made);
            idle_->socket().async_wait(net::socket_base::wait_read,
                                       while_alive(&line_listener::give));
        });
    }
    void give() {
        open_later();
        link_taker{on_link_}(make_stream_link(std::move(idle_), url_, shared_, in_use_));
    }

    asio_loop& run_;
    stream_functions how_;
    std::string url_;
    std::shared_ptr<stream_links> shared_;
    link_taker on_link_;
    net::steady_timer pause_;
    std::shared_ptr<char> alive_ = std::make_shared<char>();
    std::shared_ptr<char> in_use_ = std::make_shared<char>(); // the link holds a copy
    std::unique_ptr<byte_stream> idle_;
    std::string problem_;
    std::optional<opening> opening_;
};

// Takes the streams that the application accepts.
class accepting_listener final : public listener {
public:
    accepting_listener(asio_loop& run, std::string url, std::shared_ptr<stream_links> shared,
                       link_taker on_link)
        : run_(run), url_(std::move(url)), shared_(std::move(shared)),
          on_link_(std::move(on_link)) {
        inbox_->owner = this;
    }
    ~accepting_listener() override {
        std::lock_guard hold(inbox_->mutex);
        inbox_->owner = nullptr;
    }
    std::string url() const override { return url_; }

    result<void> start(const stream_functions& how) {
        auto made = how.listen(std::string(url_rest(url_)), [to = inbox_](own_stream fresh) {
            std::lock_guard hold(to->mutex);
            if (to->owner == nullptr) return;
            to->owner->run_.post([to, stream = std::make_shared<own_stream>(std::move(fresh))] {
                if (to->owner != nullptr) to->owner->take(std::move(*stream));
            });
        });
        if (!made) return fail(made.error().code, "listen at " + url_ + ": " + made.error().detail);
        kept_ = std::move(*made);
        return {};
    }

private:
    void take(own_stream fresh) {
        auto made = slots_.full() ? fail(errc::over_limit, "there are too many links")
                                  : descriptor_stream::of(context_of(run_), std::move(fresh));
        if (!made) return refused_.add(url_, made.error().detail);
        link_taker{on_link_}(make_stream_link(std::move(*made), url_, shared_, slots_.take()));
    }

    struct inbox {
        std::mutex mutex; // the loop holds it to change `owner`, other threads to read it
        accepting_listener* owner = nullptr;
    };
    asio_loop& run_;
    std::string url_;
    std::shared_ptr<stream_links> shared_;
    link_taker on_link_;
    link_slots slots_;
    refusals refused_{[this](const log_event& event) {
        if (shared_->events != nullptr) shared_->events->on(event);
    }};
    std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
    std::shared_ptr<void> kept_;
};

class stream_adapter final : public transport {
public:
    using address_check = std::function<result<void>(const std::string&)>;
    stream_adapter(const transport_context& with, stream_functions how, address_check only_dials)
        : run_(with.run), shared_(links_for(with)), how_(std::move(how)),
          only_dials_(std::move(only_dials)) {}

    bool is_private() const override { return !how_.listen; }

    result<void> check(std::string_view url) const override {
        auto good = only_dials_ ? only_dials_(std::string(url_rest(url))) : result<void>{};
        if (url_rest(url).empty())
            good = fail(errc::invalid_argument, "nothing follows the scheme");
        if (!how_.open) good = fail(errc::invalid_argument, "its transport has no function `open`");
        if (!good) good.error().detail.insert(0, "\"" + std::string(url) + "\": ");
        return good;
    }

    result<std::unique_ptr<listener>> listen(std::string_view url, link_taker on_link) override {
        if (auto good = check(url); !good) return fail(good.error());
        if (only_dials_)
            return fail(errc::invalid_argument,
                        std::string(url) + ": this can only be dialed; give it as a peer");
        if (!how_.listen)
            return std::make_unique<line_listener>(run_, how_, std::string(url), shared_,
                                                   std::move(on_link));
        auto made = std::make_unique<accepting_listener>(run_, std::string(url), shared_,
                                                         std::move(on_link));
        try {
            if (auto started = made->start(how_); !started) return fail(started.error());
        } catch (const std::exception& why) {
            return fail(errc::io_failed, "listen at " + std::string(url) + ": " + why.what());
        }
        return made;
    }

    void dial(std::string_view url, std::uint32_t timeout_ms,
              std::function<void(result<std::unique_ptr<link>>)> done) override {
        std::erase_if(attempts_, [](const auto& one) { return !one->done && !one->call; });
        // An `open` that takes longer than its dial serves the next one.
        auto at = std::ranges::find_if(
            attempts_, [&](const auto& one) { return !one->done && one->url == url; });
        if (at == attempts_.end())
            at = attempts_.insert(at, std::make_shared<attempt>(context_of(run_), url));
        attempt& one = **at;
        one.done = std::move(done);
        auto good = check(url);
        error late{errc::unreachable,
                   one.url + ": not open within " + std::to_string(timeout_ms) + " ms"};
        one.deadline.expires_after(std::chrono::milliseconds(good ? timeout_ms : 0));
        one.deadline.async_wait(
            [weak = std::weak_ptr(*at), why = good ? late : good.error()](const auto& cancelled) {
                auto still = weak.lock();
                if (!cancelled && still && still->done)
                    std::exchange(still->done, nullptr)(fail(why));
            });
        if (!good || one.call) return;
        one.call.emplace(run_, how_, one.url, [&one, shared = shared_](opened_stream made) {
            one.call.reset();
            one.deadline.cancel();
            auto answer = std::exchange(one.done, nullptr);
            if (answer && made)
                answer(make_stream_link(std::move(*made), one.url, shared, nullptr));
            if (answer && !made) answer(fail(made.error()));
        });
    }

private:
    struct attempt {
        attempt(net::io_context& context, std::string_view to) : url(to), deadline(context) {}
        std::string url;
        net::steady_timer deadline;
        std::function<void(result<std::unique_ptr<link>>)> done;
        std::optional<opening> call;
    };

    asio_loop& run_;
    std::shared_ptr<stream_links> shared_;
    stream_functions how_;
    address_check only_dials_;
    std::list<std::shared_ptr<attempt>> attempts_;
};

} // namespace

transport_maker over_dialed_streams(stream_functions how,
                                    std::function<result<void>(const std::string&)> check) {
    return [how = std::move(how), check = std::move(check)](const transport_context& with) {
        return std::make_unique<stream_adapter>(with, how, check);
    };
}

transport_maker over_streams(stream_functions how) {
    return over_dialed_streams(std::move(how), nullptr);
}

result<std::unique_ptr<link>> link_over_stream(const transport_context& with, own_stream stream,
                                               std::string peer) {
    auto made = descriptor_stream::of(context_of(with.run), std::move(stream));
    if (!made) return fail(made.error().code, peer + ": " + made.error().detail);
    return make_stream_link(std::move(*made), std::move(peer), links_for(with), nullptr);
}

} // namespace weft
