#pragma once
#include "recovery/stores/object_store.hpp"

#include <memory>

namespace weft {

// The same store, whose reads wait for as long as a backup does (store_patience.hpp). They do not wait before
// the first object was read, for the URL may be wrong.
[[nodiscard]] std::unique_ptr<object_store> with_patience(std::unique_ptr<object_store> store);

} // namespace weft
