#pragma once
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <string>
#include <vector>

namespace weft::records {

// 1 to 50, unless WEFT_RECORD_SEEDS names one seed, or a range such as 1-2000.
inline std::vector<std::uint64_t> record_seeds() {
    const char* given = std::getenv("WEFT_RECORD_SEEDS");
    std::string range = given == nullptr ? "1-50" : given;
    std::uint64_t first = std::stoull(range);
    std::vector<std::uint64_t> out(std::stoull(range.substr(range.find('-') + 1)) + 1 - first);
    std::iota(out.begin(), out.end(), first);
    return out;
}

} // namespace weft::records
