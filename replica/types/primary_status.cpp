#include "replica/types/primary_status.hpp"

#include <algorithm>

namespace weft {

std::string sole_relay(const primary_status& status) {
    for (const voter_status& relayed : status.voters) {
        const std::string& relay = relayed.via;
        if (relay.empty()) continue;
        const auto left = std::ranges::count_if(status.voters, [&](const voter_status& one) {
            return one.name != relay && one.via != relay;
        });
        if (2 * left <= std::ssize(status.voters)) return relay;
    }
    return {};
}

std::string sole_relay_warning(const std::string& relay) {
    return "this voter reaches a majority only through '" + relay +
           "', so there may be no primary while that member is away. Let the voters listen, so "
           "that they can link with each other";
}

} // namespace weft
