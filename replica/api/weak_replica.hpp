#pragma once
#include "base/result.hpp"

#include <memory>

namespace weft {

class driver;
class replica;

// Refers to a replica or to an area, and may outlive it. It keeps no area in memory.
class weak_replica {
public:
    explicit weak_replica(const replica& of);

    // The replica, for immediate use and not to be kept. closed if it is gone.
    [[nodiscard]] result<std::shared_ptr<replica>> lock() const;

private:
    std::weak_ptr<driver> driver_;
};

} // namespace weft
