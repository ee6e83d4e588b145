#pragma once
#include "server/http/request.hpp"

#include <string_view>
#include <vector>

namespace weft {

// One line of docs/http.md: who may ask it, and how the request says which objects it is about.
struct route {
    enum class about : std::uint8_t {
        cluster,    // none, or all
        keys,       // those with `prefix`
        key,        // the one in the path
        operations, // those in the body: each is checked where it is done
        records,    // all below `prefix`: what is made or deleted there, or a tree
    };
    std::string_view method;
    std::string_view name;
    std::size_t parts;
    access_role needs;
    about what = about::cluster;
    std::vector<std::string_view> parameters = {}; // all that it takes
    bool takes_body = false;
};

// Null if there is no such path, or not with that method.
[[nodiscard]] const route* route_of(const http_request& request);
[[nodiscard]] bool is_path(const http_request& request); // whether some method has that path

// invalid_argument if the request has a parameter or a body that the route does not take.
[[nodiscard]] result<void> check_request(const http_request& request, const route& to);

// The request, narrowed to what its access token allows: a list of all keys becomes a list of the token's
// prefix. forbidden: the token does not allow it at all.
[[nodiscard]] result<http_request> permitted(http_request request, const route& to);
// forbidden if the access token does not cover that key.
[[nodiscard]] result<void> permit_key(const grant& by, std::string_view key);
// The same for a write; and invalid_argument if weft alone writes there.
[[nodiscard]] result<void> permit_write(const grant& by, std::string_view key);

} // namespace weft
