#pragma once
#include "node/client.hpp"
#include "node/config.hpp"

#include <boost/json.hpp>

#include <map>
#include <string>
#include <vector>

namespace weft {

struct real_member {
    std::string name;
    std::string region;
    std::string http = {};
    std::uint32_t priority = 100;
    bool listens = true;
    bool observer = false;
    bool votes = false;
    bool away = false;
    std::vector<std::string> hold = {}; // as in replica_options

    [[nodiscard]] bool is_full() const { return hold.empty(); }
};

// What a drill knows of the real cluster: the answers of one node.
struct real_cluster {
    boost::json::object status;
    boost::json::object primary;
    boost::json::object dr;
    boost::json::value plan;
    dr_settings settings; // its stores end with the place of the last backup
    std::vector<real_member> members;
    std::vector<std::string> areas;

    // Of the jobs of the primary at the node. A node of 0.6.0 does not report them.
    [[nodiscard]] bool has_jobs() const;
    [[nodiscard]] bool jobs_are_fenced() const; // false if there is none

    [[nodiscard]] static result<real_cluster> read(client& node);
    // The version vector of each area; the empty name is the common area.
    [[nodiscard]] result<std::map<std::string, boost::json::object>> vectors(client& node) const;
};

} // namespace weft
