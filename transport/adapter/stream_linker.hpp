#pragma once
#include "transport/link_slots.hpp"
#include "transport/stream_link.hpp"
#include "transport/stream_upgrade.hpp"

#include <list>

namespace weft {

// Makes links of the application's streams. With an upgrade, a link is made after its handshake. Destroying
// this ends the handshakes, and their callbacks are not called. Loop thread only.
class stream_linker {
public:
    using link_taker = std::function<void(std::unique_ptr<link>)>;
    using dial_handler = std::function<void(result<std::unique_ptr<link>>)>;

    // `upgrade` is null where frames begin at once. Each of its answers may take at least `answer_ms_min`.
    stream_linker(std::shared_ptr<stream_links> shared, stream_upgrade upgrade,
                  std::uint32_t answer_ms_min = 0);
    ~stream_linker();
    stream_linker(const stream_linker&) = delete;
    stream_linker& operator=(const stream_linker&) = delete;

    // These two call back last, and at once if there is no upgrade. The callback may destroy this object.
    void link_dialed(std::unique_ptr<byte_stream> raw, const std::string& url,
                     link_timeouts timeouts, dial_handler done);
    // A stream that is refused is reported as an event, and `on_link` is not called.
    void link_accepted(result<std::unique_ptr<byte_stream>> raw, const std::string& url,
                       link_timeouts timeouts, link_taker on_link);
    // Whether an accepted stream lives, as a link or in its handshake.
    [[nodiscard]] bool has_accepted() const { return slots_.full(1); }

private:
    struct handshake;
    void begin(std::unique_ptr<byte_stream> raw, std::shared_ptr<handshake> one);
    static boost::asio::awaitable<void> shake_hands(std::shared_ptr<handshake> one);

    std::shared_ptr<stream_links> shared_;
    stream_upgrade upgrade_;
    std::uint32_t answer_ms_min_;
    link_slots slots_;
    refusals refused_;
    std::list<std::weak_ptr<handshake>> handshakes_;
};

} // namespace weft
