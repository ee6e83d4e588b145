#pragma once
#include "recovery/stores/object_store.hpp"

#include <cstdint>
#include <string>

// A schedule notes in the repository how its last verification went. So all members know it, also after a
// restart. Calls block, as the store's do.
namespace weft {

struct verification_note {
    std::uint64_t wall_ms = 0; // 0: there was none
    std::string damage;        // for people; empty if all was good
};

[[nodiscard]] result<verification_note> newest_verification(object_store& whole);

// Verifies all backups. If the store fails meanwhile, that is the error, and nothing is noted.
[[nodiscard]] result<verification_note> verify_and_note(object_store& whole, std::uint64_t now_ms);

} // namespace weft
