#pragma once
#include "recovery/fail_over.hpp"
#include "replica/types/primary_status.hpp"

#include <boost/json.hpp>

#include <string_view>

// The primary in JSON, and what is asked of it. docs/failover.md describes it.
namespace weft {

[[nodiscard]] boost::json::object json_of(const primary_status& now);
[[nodiscard]] boost::json::object json_of(const primary_settings& how);
[[nodiscard]] boost::json::object json_of(const failover& how);

// What is not given stays as it is in `how`.
[[nodiscard]] result<void> read_primary_settings(const boost::json::value& input,
                                                 primary_settings& how);

// The body of POST /v1/primary.
struct primary_args {
    bool enable = false;
    bool again = false;
    std::string transfer; // the member that is to become the primary
    std::int64_t drain_ms = 5'000;
    boost::json::value settings; // an object, or null
};
[[nodiscard]] result<primary_args> read_primary_request(std::string_view body);

// The body of POST /v1/fail-over, and its answer.
[[nodiscard]] result<fail_over_options> read_fail_over_request(std::string_view body);
[[nodiscard]] boost::json::object json_of(const fail_over_report& report);

} // namespace weft
