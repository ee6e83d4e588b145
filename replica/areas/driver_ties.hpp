#pragma once
#include "replica/areas/area_ties.hpp"
#include "replica/runtime/driver.hpp"

#include <memory>

namespace weft {

// Only tests give a driver another kind of host. From any thread.
[[nodiscard]] inline area_ties& ties_of(const driver& engine) {
    return static_cast<area_ties&>(engine.host());
}
// The driver of the common area, which has the list of members. Null once that is gone. From any thread.
[[nodiscard]] inline std::shared_ptr<driver> common_driver_of(driver& engine) {
    return engine.is_common() ? engine.shared_from_this() : ties_of(engine).member.lock();
}

} // namespace weft
