#include "transport/adapter/adapter.hpp"

#include "transport/adapter/adopted_stream.hpp"
#include "transport/adapter/stream_linker.hpp"
#include "transport/adapter/stream_opening.hpp"
#include "transport/asio_loop.hpp"
#include "transport/registry.hpp"
#include "transport/tls_keys.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <list>
#include <mutex>
#include <stdexcept>

namespace weft {
namespace net = boost::asio;
namespace {

using link_taker = stream_linker::link_taker;

std::shared_ptr<stream_links> links_for(const transport_context& with) {
    auto out = std::make_shared<stream_links>();
    out->arriving = with.arriving;
    out->events = with.events;
    return out;
}

// What a transport shares with its listeners.
struct adapter_setup {
    asio_loop& run;
    own_streams source;
    std::shared_ptr<stream_links> shared;
    stream_upgrade upgrade; // null without TLS
};

// Listens at a line with two ends. It keeps the line open, and makes a link when the first byte comes.
class line_listener final : public listener {
public:
    line_listener(const adapter_setup& setup, std::string url, link_taker on_link)
        : setup_(setup), url_(std::move(url)), on_link_(std::move(on_link)),
          linker_(setup.shared, setup.upgrade), pause_(context_of(setup.run)) {
        open();
    }
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~line_listener() override {
        if (idle_ != nullptr) idle_->close();
    }
    line_listener(const line_listener&) = delete;
    line_listener& operator=(const line_listener&) = delete;
    std::string url() const override { return url_; }

private:
    using handle = std::weak_ptr<line_listener*>;

    void open_later() {
        pause_.expires_after(std::chrono::milliseconds(250));
        pause_.async_wait([weak = handle(self_)](const boost::system::error_code&) {
            if (const auto self = weak.lock()) (*self)->open();
        });
    }
    void open() {
        if (linker_.has_accepted()) return open_later();
        opening_.emplace(setup_.run, setup_.source, url_, [this](stream_opening::opened made) {
            std::string problem = made ? "" : made.error().detail;
            event_sink* events = setup_.shared->events;
            if (std::exchange(problem_, problem) != problem && !made && events != nullptr)
                events->on({severity::warning, "listen.refused", problem + "; it is tried again"});
            if (!made) return open_later();
            idle_ = made->get();
            net::co_spawn(context_of(setup_.run), await_peer(self_, std::move(*made)), rethrow);
        });
    }
    static net::awaitable<void> await_peer(handle weak, std::unique_ptr<byte_stream> idle) {
        co_await idle->readable();
        if (weak.expired()) co_return;
        line_listener& self = **weak.lock();
        self.idle_ = nullptr;
        self.open_later();
        self.linker_.link_accepted(std::move(idle), self.url_, timeouts_of(self.setup_.source.more),
                                   self.on_link_);
    }

    adapter_setup setup_;
    std::string url_;
    link_taker on_link_;
    stream_linker linker_;
    net::steady_timer pause_;
    std::shared_ptr<line_listener*> self_ = std::make_shared<line_listener*>(this);
    byte_stream* idle_ = nullptr; // of await_peer
    std::string problem_;
    std::optional<stream_opening> opening_;
};

// Takes the streams that the application accepts.
class accepting_listener final : public listener {
public:
    accepting_listener(const adapter_setup& setup, std::string url, link_taker on_link)
        : run_(setup.run), url_(std::move(url)), timeouts_(timeouts_of(setup.source.more)),
          on_link_(std::move(on_link)), linker_(setup.shared, setup.upgrade) {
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
        linker_.link_accepted(adopted_stream::of(context_of(run_), std::move(fresh)), url_,
                              timeouts_, on_link_);
    }

    struct inbox {
        std::mutex mutex; // the loop holds it to change `owner`, other threads to read it
        accepting_listener* owner = nullptr;
    };
    asio_loop& run_;
    std::string url_;
    link_timeouts timeouts_;
    link_taker on_link_;
    stream_linker linker_;
    std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
    std::shared_ptr<void> kept_;
};

class stream_adapter final : public transport {
public:
    using address_check = std::function<result<void>(const std::string&)>;
    stream_adapter(adapter_setup setup, address_check only_dials)
        : setup_(std::move(setup)), only_dials_(std::move(only_dials)),
          // A program logs in before its first answer.
          linker_(setup_.shared, setup_.upgrade, only_dials_ ? limits::program_start_ms_max : 0) {}

    bool is_private() const override { return !setup_.source.how.listen; }

    std::unique_ptr<transport> under_tls(const std::shared_ptr<tls_keys>& keys) const override {
        if (setup_.upgrade) return nullptr;
        if (!keys) return make_keyless_transport(setup_.run, is_private());
        return std::make_unique<stream_adapter>(
            adapter_setup{setup_.run, setup_.source, setup_.shared, tls_of_own_streams(keys)},
            only_dials_);
    }

    result<void> check(std::string_view url) const override {
        auto good = only_dials_ ? only_dials_(std::string(url_rest(url))) : result<void>{};
        if (url_rest(url).empty())
            good = fail(errc::invalid_argument, "nothing follows the scheme");
        if (!setup_.source.how.open && !setup_.source.more.open_async)
            good = fail(errc::invalid_argument, "its transport has no function `open`");
        if (!good) good.error().detail.insert(0, "\"" + std::string(url) + "\": ");
        return good;
    }

    result<std::unique_ptr<listener>> listen(std::string_view url, link_taker on_link) override {
        if (auto good = check(url); !good) return fail(good.error());
        if (only_dials_)
            return fail(errc::invalid_argument,
                        std::string(url) + ": this can only be dialed; give it as a peer");
        if (is_private())
            return std::make_unique<line_listener>(setup_, std::string(url), std::move(on_link));
        auto made =
            std::make_unique<accepting_listener>(setup_, std::string(url), std::move(on_link));
        try {
            if (auto started = made->start(setup_.source.how); !started)
                return fail(started.error());
        } catch (const std::exception& why) {
            return fail(errc::io_failed, "listen at " + std::string(url) + ": " + why.what());
        }
        return made;
    }

    void dial(std::string_view url, std::uint32_t timeout_ms,
              std::function<void(result<std::unique_ptr<link>>)> done) override {
        timeout_ms = std::max(timeout_ms, setup_.source.more.handshake_ms);
        std::erase_if(attempts_, [](const auto& one) { return !one->done && !one->call; });
        // An `open` that takes longer than its dial serves the next one.
        auto at = std::ranges::find_if(
            attempts_, [&](const auto& one) { return !one->done && one->url == url; });
        if (at == attempts_.end())
            at = attempts_.insert(at, std::make_shared<attempt>(context_of(setup_.run), url));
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
        auto on_open = [this, &one](stream_opening::opened made) {
            one.call.reset();
            one.deadline.cancel();
            auto answer = std::exchange(one.done, nullptr);
            if (!answer) return;
            if (!made) return answer(fail(made.error()));
            linker_.link_dialed(std::move(*made), one.url, timeouts_of(setup_.source.more),
                                std::move(answer));
        };
        one.call.emplace(setup_.run, setup_.source, one.url, on_open);
    }

private:
    struct attempt {
        attempt(net::io_context& context, std::string_view to) : url(to), deadline(context) {}
        std::string url;
        net::steady_timer deadline;
        std::function<void(result<std::unique_ptr<link>>)> done;
        std::optional<stream_opening> call;
    };

    adapter_setup setup_;
    address_check only_dials_;
    stream_linker linker_;
    std::list<std::shared_ptr<attempt>> attempts_;
};

} // namespace

link_timeouts timeouts_of(const stream_options& given) {
    const link_timeouts usual;
    return {std::max(given.handshake_ms, usual.handshake_ms),
            std::max(given.silence_ms, usual.silence_ms)};
}

transport_maker over_dialed_streams(stream_functions how, stream_options more,
                                    std::function<result<void>(const std::string&)> check) {
    return [source = own_streams{std::move(how), std::move(more)},
            check = std::move(check)](const transport_context& with) {
        return std::make_unique<stream_adapter>(
            adapter_setup{with.run, source, links_for(with), nullptr}, check);
    };
}

transport_maker over_streams(stream_functions how) { return over_streams(std::move(how), {}); }

transport_maker over_streams(stream_functions how, stream_options more) {
    return over_dialed_streams(std::move(how), std::move(more), nullptr);
}

transport_maker under_tls(transport_maker plain, tls_files keys) {
    return [plain = std::move(plain), files = std::move(keys)](const transport_context& with) {
        auto loaded = tls_keys::load(files, [](const log_event&) {});
        if (!loaded) throw std::runtime_error(loaded.error().detail);
        const auto below = plain(with);
        auto made = below ? below->under_tls(*loaded) : nullptr;
        if (!made) throw std::runtime_error("TLS needs a transport of over_streams");
        return made;
    };
}

result<std::unique_ptr<link>> link_over_stream(const transport_context& with, own_stream stream,
                                               std::string peer, link_timeouts timeouts) {
    auto made = adopted_stream::of(context_of(with.run), std::move(stream));
    if (!made) return fail(made.error().code, peer + ": " + made.error().detail);
    return make_stream_link(std::move(*made), std::move(peer), links_for(with), nullptr, timeouts);
}

tls_entrance make_tls_entrance(const transport_context& with, std::shared_ptr<tls_keys> keys,
                               link_taker on_link) {
    auto linker =
        std::make_shared<stream_linker>(links_for(with), tls_of_own_streams(std::move(keys)));
    return [&run = with.run, linker, on_link = std::move(on_link)](
               own_stream stream, const std::string& peer, link_timeouts timeouts) {
        linker->link_accepted(adopted_stream::of(context_of(run), std::move(stream)), peer,
                              timeouts, on_link);
    };
}

} // namespace weft
