#pragma once
#include "replica/detours/detour_router.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

class core;
struct session;

// These read the locked core of the common area.

// The name of the other member with that name, URL or replica id, whether or not it is a peer.
[[nodiscard]] std::optional<std::string> member_named(const core& common,
                                                      std::string_view name_url_or_id);
// The open session over a link with that member; else null.
[[nodiscard]] const session* link_with(const core& common, const std::string& member);
// Whether the member has no link with this one, and is not known to be out of reach.
[[nodiscard]] bool may_be_relayed(const core& common, const std::string& member);
// A pause keeps two members from talking, also through others.
[[nodiscard]] result<void> check_unpaused(const core& common, const std::string& member);

// Decides over which link a detour goes on. Only full members relay, because nothing of an area may reach a
// member that does not hold it.
class detour_routes {
public:
    // As in detour_router::surroundings.
    [[nodiscard]] result<neighbour_link> next(const core& common, const detour_open& asked,
                                              const neighbour_link* came_by);

private:
    [[nodiscard]] const session* relay_to(const core& common, const std::string& member,
                                          const neighbour_link* came_by);

    std::optional<std::uint64_t> revision_;    // of the map
    std::map<std::string, std::string> first_; // as first_relays gives them
};

} // namespace weft
