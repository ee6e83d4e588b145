#pragma once
#include "recovery/stores/encrypted_object.hpp" // IWYU pragma: export
#include "recovery/stores/object_store.hpp"

#include <memory>

namespace weft {

// A store that encrypts all it keeps in `inner`. Names and, nearly, sizes stay visible there.
//
//   cost     48 bytes an object and 16 for each 64 KiB; a part of an object is read with the blocks around it
//   errors   invalid_argument: not encrypted, or with another key; log_damaged: not what was written
[[nodiscard]] std::unique_ptr<object_store>
open_encrypted_store(std::unique_ptr<object_store> inner, const store_key& key);

} // namespace weft
