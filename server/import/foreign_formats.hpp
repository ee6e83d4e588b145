#pragma once
#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace weft {

// How many bytes at the beginning of a file identify its format.
inline constexpr std::size_t format_signature_bytes = 512;

// Refuses an archive, a spreadsheet or a database by its `first` bytes. The error names the file, its format,
// and how to get text from it.
[[nodiscard]] result<void> refuse_foreign_format(std::string_view first, const std::string& file);

} // namespace weft
