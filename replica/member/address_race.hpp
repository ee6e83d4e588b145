#pragma once
#include "base/env.hpp"
#include "transport/registry.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Dials the addresses of one peer in their order. The next one begins when the one before has failed, or has
// had limits::next_address_ms. One without TLS begins only when all before it with TLS have failed. The first
// link wins, and later ones are closed. Loop thread only.
class address_race : public std::enable_shared_from_this<address_race> {
public:
    using dial_handler = std::function<void(result<std::unique_ptr<link>>)>;

    // `done` is called once, unless this is destroyed before. Its error has the reasons of all addresses.
    address_race(const env& environment, transport_registry& transports,
                 std::vector<std::string> urls, std::uint32_t timeout_ms, dial_handler done);
    void start() { dial_next(); }
    [[nodiscard]] bool is_over() const { return !done_; }

private:
    void dial_next();
    void on_dialed(std::size_t which, result<std::unique_ptr<link>> made);
    void finish(result<std::unique_ptr<link>> outcome);

    time_source& time_;
    transport_registry& transports_;
    std::vector<std::string> urls_;
    std::uint32_t timeout_ms_;
    dial_handler done_;
    std::unique_ptr<timer> next_;
    std::vector<std::optional<error>> failures_; // one for each dial that has begun
};

} // namespace weft
