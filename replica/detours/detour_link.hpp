#pragma once
#include "base/env.hpp"
#include "replica/detours/detour_frame.hpp"
#include "transport/link.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>

namespace weft {

// One end of a detour. It cuts messages into parts and joins them, and sends only as much as the other end
// has given credit for. So no relay holds more than limits::detour_credit_bytes of it. Loop thread only.
class detour_link final : public link {
public:
    // The way to the first relay. It is not called after `end`, which `is_large` may cause.
    struct outlet {
        std::function<void(detour_data)> send;
        std::function<void(detour_credit)> give;
        std::function<void()> is_large; // buffered_bytes has grown, and is beyond the credit
        std::function<void()> close;
    };
    detour_link(loop& run, std::string url, outlet out)
        : run_(run), url_(std::move(url)), out_(std::make_shared<const outlet>(std::move(out))) {}
    ~detour_link() override { close(); }

    void start(link_handlers handlers) override;
    void send(bytes body) override;
    // What waits here counts against the budget of detours, and not against that of links.
    [[nodiscard]] std::size_t queued_bytes() const override { return 0; }
    [[nodiscard]] std::uint64_t taken_bytes() const override { return taken_bytes_; }
    void close() override;
    void close_with(bytes /*last*/) override { close(); }
    [[nodiscard]] std::string peer() const override { return url_; }

    void take(const detour_data& data);
    // False if that is more than was sent.
    [[nodiscard]] bool take(detour_credit credit);
    // The detour has broken. The owner hears of that behind the messages that have come.
    void end(const error& why);
    [[nodiscard]] std::size_t buffered_bytes() const { return unsent_bytes_ + arriving_.size(); }
    void check_invariants() const;

private:
    void pump();
    void check_size();
    void deliver_soon();
    void deliver();

    loop& run_;
    std::string url_;
    std::shared_ptr<const outlet> out_;       // null once the detour has ended
    std::shared_ptr<link_handlers> handlers_; // from `start` to `close`; tasks hold it weakly

    std::deque<shared_bytes> unsent_;
    std::size_t unsent_bytes_ = 0;
    std::size_t under_way_bytes_ = 0;
    std::uint64_t taken_bytes_ = 0;
    bool has_sent_ = false; // since the owner last heard that all has left

    bytes arriving_;
    std::deque<bytes> arrived_;
    std::size_t owed_bytes_ = 0; // of credit
    std::optional<error> ended_;
    bool is_posted_ = false;
};

} // namespace weft
