#pragma once
#include "base/result.hpp"
#include "replica/types/engine_options.hpp"

#include <string>

namespace weft {

// A member with an encrypted directory copies its data to a store without a key only if it is told to.
[[nodiscard]] inline result<void> check_plain_store(const engine_options& member,
                                                    const std::string& place,
                                                    const store_options& store) {
    if (member.dir_key_name.empty() || store.plain || !store.key_file.empty() || store.key.given())
        return {};
    return fail(errc::invalid_argument,
                "the directory is encrypted, but its data would be copied to " + place +
                    " without a key, so it could be read there. Begin a new store with "
                    "--key-file, or allow this with --plain-store. In a configuration file, write "
                    "`plain = true` into that store's table, [archive] or [backup]");
}

} // namespace weft
