#pragma once
#include "replica/api/replica.hpp"

#include <functional>
#include <string>
#include <vector>

namespace weft {

// Whom verify_members compares with.
struct verify_options {
    std::string peer = {};    // a name, URL or replica id; empty for all holders of the area
    bool only_linked = false; // opens no session through relays
    std::vector<std::string> skip = {}; // members that are not asked through relays
};

// What verify_members has found.
struct verification {
    // What replica::verify gives: the members that were compared, and those that should have been, because
    // they are named, reached, configured, or neighbours by the plan.
    std::vector<peer_verification> peers;
    // The other holders, which are away or were not asked. Each `outcome` says why.
    std::vector<peer_verification> left_out;
    // Devices are not compared, but their rules are known. Empty if one peer was asked for.
    devices_with_other_rules other_rules = {};
};

// As replica::verify, but it also names the members that were left out.
[[nodiscard]] result<verification> verify_members(replica& area, const verify_options& how = {});
// The same without waiting; `done` is called once, on the loop, or at once if nothing can be asked.
void verify_members(replica& area, verify_options how,
                    std::function<void(result<verification>)> done);

} // namespace weft
