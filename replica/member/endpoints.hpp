#pragma once
#include "replica/step/effect.hpp"
#include "transport/registry.hpp"

#include <memory>
#include <string>
#include <vector>

namespace weft {

class address_race;
class driver;

// Listens and dials for a member, and gives each new link to the driver of its common area. The other areas
// get channels in those links. Loop thread only, except where a comment says otherwise.
class endpoints {
public:
    explicit endpoints(transport_registry& transports) : transports_(transports) {}

    // Checks all URLs of the options, listens, and tells the core where it is reached.
    [[nodiscard]] result<void> listen(driver& common);
    void connect(driver& common, const dial& what);
    void stop() {
        listeners_.clear();
        races_.clear();
    }

    // From any thread, after `listen`.
    [[nodiscard]] const std::vector<std::string>& listening() const { return listening_; }

private:
    transport_registry& transports_;
    std::vector<std::unique_ptr<listener>> listeners_;
    std::vector<std::string> listening_;
    std::vector<std::shared_ptr<address_race>> races_;
};

} // namespace weft
