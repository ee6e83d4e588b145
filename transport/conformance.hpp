#pragma once
#include "transport/link.hpp"
#include "transport/maker.hpp"

#include <functional>
#include <string>
#include <vector>

// Tests a transport against the contract of transport/link.hpp. It needs no test framework.
namespace weft {

// The URLs with which check_transport tries a transport.
struct transport_urls {
    std::function<std::string()> free; // gives a new one to listen at in each call
    std::string deaf;                  // well formed, but nobody listens there
    std::vector<std::string> malformed = {};
};

// A claim that a transport does not meet.
struct broken_claim {
    std::string claim; // such as "frames_wait_for_start"
    std::string why;
};

// The names of all claims.
[[nodiscard]] std::vector<std::string> transport_claims();

// Tries the claims, or `only` these, each on a loop of its own in this thread. Gives those that do not hold.
// It sends some hundred MiB and opens 1,000 links, so it raises the process's limit of open files.
[[nodiscard]] std::vector<broken_claim> check_transport(const transport_maker& make,
                                                        const transport_urls& urls,
                                                        const std::vector<std::string>& only = {});

} // namespace weft
