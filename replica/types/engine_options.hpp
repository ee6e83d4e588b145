#pragma once
#include "replica/types/memory_budget.hpp"
#include "replica/types/options.hpp"          // IWYU pragma: export
#include "replica/types/replica_identity.hpp" // IWYU pragma: export
#include "replica/types/stop_cause.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

class block_store;
class disk_budget;
class key_cache;

// The options of an application, and what open_replica adds to them for the engine of one area.
struct engine_options : replica_options {
    engine_options() = default;
    explicit engine_options(replica_options given) : replica_options(std::move(given)) {}

    std::string area;                         // empty for the common one
    std::vector<std::string> private_schemes; // as transport::is_private
    std::string dir_key_name;                 // as disk::key_name
    std::string device_token;                 // empty for a member
    // The files that a start does not read were all checked within the last day.
    bool was_checked_lately = false;
    std::shared_ptr<block_store> blocks; // of this area

    // All areas of a member share these.
    std::shared_ptr<memory_budget> memory;
    std::shared_ptr<key_cache> cache;
    std::shared_ptr<disk_budget> disk;
    std::shared_ptr<stop_cause> failure = std::make_shared<stop_cause>();

    [[nodiscard]] bool is_device() const { return !device_token.empty(); }
    // Whether these are the options of the common area, which has the member's links and clock.
    [[nodiscard]] bool is_common() const { return area.empty(); }
    // invalid_argument for a URL of a private scheme.
    [[nodiscard]] result<void> check_public(std::string_view url) const;
};

// Why a replica with these options cannot tell yet what there is, with the remedy.
[[nodiscard]] std::string why_awaited(const engine_options& options);
// The same for replica_status::awaits_restore.
[[nodiscard]] std::string why_restore_is_awaited(const std::string& member);

} // namespace weft
