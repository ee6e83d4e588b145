#pragma once
#include "transport/link.hpp"
#include "transport/maker.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class tls_keys;
class transport_registry;

// What discovery needs to know of its member.
struct lan_member {
    bool is_listed = false;    // in a cluster's list of members
    std::uint64_t list_id = 0; // of that list
    std::vector<std::string> listening = {};
    bool is_removed = false; // then it must not lead newcomers to itself
};

// The calls by which discovery reaches its member. All are made on the loop.
struct lan_owner {
    std::function<std::optional<lan_member>()>
        member;                                   // about once a second; nothing once it is closed
    std::function<void()> network_changed;        // a dial that has failed may succeed now
    std::function<void(std::string)> set_warning; // for the status; an empty text ends it
};

struct lan_settings {
    std::vector<std::string>
        join; // the member's addresses to join by. Without a `lan:` nothing is sent
    std::string cluster;
    bool new_cluster = false;
    std::shared_ptr<tls_keys> keys; // null: `lan:` is refused
};

// The scheme `lan:`, or `lan:INTERFACE`. A dial asks the local network for members of the cluster, and dials
// one of them at `tls:` of the registry. So an answer only proposes an
// address, and TLS decides. The transport also answers such questions, if its member is listed or begins a
// new cluster. If all members answered, two groups that start apart would form two clusters.
class lan_transport : public transport {
public:
    // Nothing is sent before this, and dials wait for it. On the loop.
    virtual void start(lan_owner owner) = 0;
};

[[nodiscard]] std::unique_ptr<lan_transport>
make_lan_transport(const transport_context& with, transport_registry& dialing, lan_settings how);

} // namespace weft
