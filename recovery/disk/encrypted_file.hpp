#pragma once
#include "base/env.hpp"
#include "recovery/keys.hpp"

#include <memory>

namespace weft {

// A file that is stored as 16 random bytes, then its content in AES-256-CFB. In that mode a byte depends only
// on earlier ones, so appends, cuts and torn tails work as in a plain file, and nothing is authenticated.
// `seeded` is as in open_with_key.
[[nodiscard]] std::unique_ptr<file> encrypt_file(std::unique_ptr<file> stored, const store_key& key,
                                                 random_source* seeded);

} // namespace weft
