#pragma once
#include "base/loopback.hpp"
#include "base/result.hpp"
#include "replica/types/access.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

class replica;

// What the sender of a request may do.
struct grant {
    access_role role = access_role::operate;
    std::string prefix = {}; // if not empty, only with objects whose keys have this prefix

    // Whether it may also see what weft keeps under reserved keys.
    [[nodiscard]] bool sees_all() const { return role == access_role::operate && prefix.empty(); }
};

// The headers of a request that are about content.
struct content_headers {
    std::string type = {};
    std::optional<std::uint64_t> length = {};
    std::string range = {};
    std::string if_range = {};
    std::string if_none_match = {};
    std::string if_match = {};
    bool only_header = false;           // HEAD
    std::size_t piece_bytes = SIZE_MAX; // of a file or export, that it may hold at a time
};

// One request, with its URL taken apart and decoded.
struct http_request {
    std::string method;
    std::string target;            // as it came
    std::vector<std::string> path; // "/v1/objects/a%2Fb" is {"v1", "objects", "a/b"}
    std::map<std::string, std::string, std::less<>> query;
    std::string body;
    grant by = {};
    // The area that the parameter `area` names, once the request is permitted. Null for the common one.
    std::shared_ptr<replica> area = {};
    std::stop_token left = {}; // for a long read: its client has left
    content_headers content = {};

    [[nodiscard]] std::string_view parameter(std::string_view name) const; // empty if absent
    [[nodiscard]] std::optional<std::string_view> find_parameter(std::string_view name) const;
};

// A request as the HTTP parser delivers it.
struct raw_request {
    std::string method;
    std::string target;
    std::string body;
    // Headers that say who asks, and for which host.
    std::string host = {};
    std::string origin = {};
    std::string forwarded_host = {}; // X-Forwarded-Host
    std::string fetch_site = {};     // Sec-Fetch-Site
    std::string fetch_mode = {};     // Sec-Fetch-Mode
    content_headers content = {};
};

// invalid_argument: the target is not a path with a query.
[[nodiscard]] result<http_request> taken_apart(raw_request from);

} // namespace weft
