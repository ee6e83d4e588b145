#pragma once
#include "base/limits.hpp"

#include <memory>

namespace weft {

// Counts the links that a listener has accepted and that still live: each of them holds a slot.
class link_slots {
public:
    [[nodiscard]] bool full(std::size_t links_max = limits::peers_max) const {
        return held_.use_count() > static_cast<long>(links_max); // one is our own
    }
    [[nodiscard]] std::shared_ptr<void> take() const { return held_; }

private:
    std::shared_ptr<char> held_ = std::make_shared<char>();
};

} // namespace weft
