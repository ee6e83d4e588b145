#pragma once
#include "base/env.hpp"
#include "replica/types/options.hpp"

#include <optional>
#include <string>

namespace weft {

// A warning if a member with an encrypted directory copies its data to a store that has no key.
[[nodiscard]] inline std::optional<log_event> plain_store_warning(const replica_options& member,
                                                                  const std::string& place,
                                                                  const store_options& store) {
    if (member.dir_key_name.empty() || !store.key_file.empty() || store.key.given())
        return std::nullopt;
    return log_event{severity::warning, "archive.not_encrypted",
                     "the directory is encrypted, but its data is copied to " + place +
                         " without a key, so it can be read there. Encrypt a new archive with "
                         "--key-file"};
}

} // namespace weft
