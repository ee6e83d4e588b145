#pragma once
#include "recovery/archive/backup.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/types/status.hpp"

#include <boost/json.hpp>

#include <string>
#include <string_view>

// Archives and backups in JSON, and back. docs/http.md describes them.
namespace weft {

[[nodiscard]] boost::json::object json_of(const missing_part& part);
[[nodiscard]] boost::json::object json_of(const archive_status& now);
[[nodiscard]] boost::json::object json_of(const backup_status& now);
[[nodiscard]] boost::json::object json_of(const backup_record& now);
[[nodiscard]] boost::json::value time_or_null(std::uint64_t unix_ms); // as text

// What is known of a rebuilt state's digest.
[[nodiscard]] std::string digest_text(bool compared, std::uint64_t changes_since);

struct backup_request {
    std::string url;
    backup_options options;
    bool new_archive = false; // replace_archive, and not back_up
};
[[nodiscard]] boost::json::object json_of(const backup_request& asked);
[[nodiscard]] result<backup_request> read_backup_request(std::string_view body);

[[nodiscard]] boost::json::object json_of(const revert_request& asked);
[[nodiscard]] result<revert_request> read_revert_request(std::string_view body);
[[nodiscard]] boost::json::object json_of(const revert_deed& one);
[[nodiscard]] boost::json::object json_of(const revert_report& done);

[[nodiscard]] boost::json::object json_of(const store_options& store);
[[nodiscard]] result<void> read_store_options(const boost::json::value& input, store_options& into);

} // namespace weft
