#pragma once
#include "replica/areas/area_discovery.hpp"
#include "replica/areas/area_ties.hpp"

#include <cstdint>
#include <optional>

namespace weft {

class area_store;

// An area_discovery that outlives the process, and that the member's Hellos state. Loop thread only.
class stored_discovery : public area_discovery {
public:
    void resume(area_store& store);

    // Whether the common area has met a member that may give areas, and `follow` has not seen that yet.
    [[nodiscard]] bool has_news(const core_glance& common) const {
        return common.area_givers > givers_;
    }
    void follow(const core_glance& common);
    // Whether is_active has changed since the last call.
    [[nodiscard]] bool publish();

    // Writes or removes the file `promoted_name`. Once that is durable, or not needed, the member's identity
    // stops saying that the member is new.
    void store(driver& member, area_store& store);
    // `offers`: this is a full member that uses areas.
    void state_features(driver& member, bool offers);

private:
    std::optional<bytes> stored_;
    std::uint64_t givers_ = 0;      // as in initial_sync::area_givers
    std::uint64_t handed_over_ = 0; // of these
    std::uint64_t features_ = 0;
    bool published_ = false;
};

} // namespace weft
