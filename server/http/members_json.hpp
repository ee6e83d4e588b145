#pragma once
#include "replica/types/status.hpp"

#include <boost/json.hpp>

#include <string_view>

// The list of members and plans in JSON, and back. docs/topologies.md describes them.
namespace weft {

[[nodiscard]] boost::json::object json_of(const plan_shape& shape);
[[nodiscard]] boost::json::object json_of(const cluster_status& now);

// What a node answers to GET /v1/members.
[[nodiscard]] result<cluster_status> read_cluster(const boost::json::value& answer);
// invalid_argument names the field. What is not there has its default.
[[nodiscard]] result<plan_shape> read_plan_shape(std::string_view body);
[[nodiscard]] result<plan_shape> read_plan_shape(const boost::json::value& input);
[[nodiscard]] result<member_settings> read_member_settings(std::string_view body);

} // namespace weft
