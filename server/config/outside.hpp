#pragma once
#include "base/result.hpp"
#include "health/own_checks.hpp"

#include <chrono>
#include <string>
#include <vector>

// Reaches services outside the cluster: those that a node needs, and those that runbooks call.
namespace weft {

struct http_reply {
    unsigned status = 0;
    std::string body;
};
// http: or https:, whose certificate is checked.
[[nodiscard]] result<http_reply> ask_http(const std::string& method, const std::string& url,
                                          const std::string& body,
                                          std::chrono::milliseconds patience);
// Checks that HOST:PORT accepts connections.
[[nodiscard]] result<void> knock(const std::string& address, std::chrono::milliseconds patience);

// A check of the configuration: [[health]].
struct configured_check {
    std::string name;
    std::string group;
    std::string tcp;              // HOST:PORT; exactly one of these three is set
    std::string http;             // a URL
    std::vector<std::string> run; // a program and its arguments
    std::uint64_t every_s = 10;
    std::uint64_t timeout_s = 5;
    bool needed = false;
};
[[nodiscard]] own_check check_of(const configured_check& what);

} // namespace weft
