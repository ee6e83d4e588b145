#pragma once
#include "replica/types/devices.hpp"

#include <boost/json.hpp>

// Devices as the HTTP interface shows them: docs/http.md.
namespace weft {

[[nodiscard]] boost::json::array json_of(const std::vector<device_wait>& waits);
[[nodiscard]] boost::json::object json_of(const device_status& device);
[[nodiscard]] boost::json::object json_of(const device_totals& totals);
[[nodiscard]] boost::json::object json_of(const devices_with_other_rules& all);
[[nodiscard]] boost::json::object json_of(const own_device_status& own);

} // namespace weft
