#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "transport/link_timeouts.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

class tls_keys;

// The callbacks by which a link notifies its owner. All are called on the loop, never from inside a call to
// the link.
struct link_handlers {
    std::function<void(bytes body)> on_frame; // in the order sent, each exactly once or not at all
    // queued_bytes fell to at most half of its peak since the last such call. May be empty.
    std::function<void()> on_drained;
    std::function<void(error why)> on_closed; // at most once, last; not after the owner's own close
    // A part of a frame arrived, but not its end; or this side does not read the link now. So the peer is not
    // silent. May be empty.
    std::function<void()> on_progress = {};
};

// An ordered, reliable, backpressured stream of frames between two replicas. A link never delivers
// a damaged, repeated or out-of-order frame: it closes instead. Loop thread only.
class link {
public:
    virtual ~link() = default; // closes

    // Starts delivery; called once. Frames that arrive earlier wait inside the link.
    virtual void start(link_handlers handlers) = 0;

    // Queues one frame body, at most limits::frame_bytes_max. Never blocks; a link whose queue
    // would pass limits::link_queue_bytes_max closes with over_limit. After close it does nothing.
    virtual void send(bytes body) = 0;
    // The same for a body in parts. Others may hold the parts, too, so a link need not copy them.
    virtual void send_parts(std::vector<shared_bytes> parts);

    // Frame bytes, headers included, that are queued and not yet handed to the operating system.
    [[nodiscard]] virtual std::size_t queued_bytes() const = 0;

    // How many frame bytes the other side has taken since the link began, as far as the operating system
    // tells.
    [[nodiscard]] virtual std::uint64_t taken_bytes() const = 0;

    // Returns at once, and no handler is called any more. The link sends what is queued while the peer takes
    // it, for at most the `silence_ms` of its timeouts, and then closes.
    virtual void close() = 0;
    // As `close`, for a peer that does not read: the queue is dropped, and `last` is sent in its place. A
    // frame that is partly sent is still completed.
    virtual void close_with(bytes last) = 0;

    [[nodiscard]] virtual std::string peer() const = 0; // where the other end is, as a URL
    // The names in the other side's certificate. The member that says Hello must have one of them. Nothing if
    // members do not know each other by certificates.
    [[nodiscard]] virtual std::optional<std::vector<std::string>> certified() const { return {}; }
    // How long the session waits for the other end.
    [[nodiscard]] virtual link_timeouts timeouts() const { return {}; }
};

// Accepts until destroyed, at most limits::peers_max links at a time; the links outlive it. Loop
// thread only.
class listener {
public:
    virtual ~listener() = default;
    [[nodiscard]] virtual std::string url() const = 0; // with the port really bound
};

// Makes links for the URLs of one scheme. docs/transports.md tells how to add one. Loop thread only.
class transport {
public:
    virtual ~transport() = default;

    // invalid_argument for a URL that can never be dialed.
    [[nodiscard]] virtual result<void> check(std::string_view /*url*/) const { return {}; }

    // `on_link` is called on the loop for every accepted link.
    [[nodiscard]] virtual result<std::unique_ptr<listener>>
    listen(std::string_view url, std::function<void(std::unique_ptr<link>)> on_link) = 0;

    // `done` is called once, on the loop, never from inside this call; unreachable if nobody
    // answers within `timeout_ms`. Destroying the transport cancels: then `done` is not called.
    virtual void dial(std::string_view url, std::uint32_t timeout_ms,
                      std::function<void(result<std::unique_ptr<link>>)> done) = 0;

    // Whether its URLs name things of this machine, like programs or devices. A member dials these only from
    // its own options or add_peer, and never advertises them.
    [[nodiscard]] virtual bool is_private() const { return false; }

    // The same transport under weft's TLS, for the scheme "tls+NAME". Only those of over_streams have one;
    // others give null. Without `keys` it refuses every URL.
    [[nodiscard]] virtual std::unique_ptr<transport>
    under_tls(const std::shared_ptr<tls_keys>& /*keys*/) const {
        return nullptr;
    }
};

} // namespace weft
