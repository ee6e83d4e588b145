#pragma once
#include "base/store_options.hpp"
#include "recovery/stores/object_store.hpp"

#include <memory>
#include <string>

namespace weft {

// Opens the store at a URL: a directory, or "s3://bucket/prefix". Does not connect yet.
//
//   invalid_argument   the kind of URL is unknown, or an option does not apply to it
[[nodiscard]] result<std::unique_ptr<object_store>> open_store(const std::string& url,
                                                               const store_options& how = {});

} // namespace weft
