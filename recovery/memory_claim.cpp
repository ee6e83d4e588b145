#include "recovery/memory_claim.hpp"

#include "recovery/working_memory.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace weft {

result<memory_claim> claim_memory(std::uint64_t size_bytes, std::string_view what) {
    constexpr std::int64_t small_bytes = 4 << 20; // spare_memory_bytes keeps more in reserve
    static std::atomic<std::int64_t> claimed_bytes = 0;
    const auto size = static_cast<std::int64_t>(size_bytes);
    if (size <= small_bytes) return memory_claim();
    const std::int64_t of_others = claimed_bytes.fetch_add(size);
    memory_claim out(nullptr, [size](const void*) { claimed_bytes -= size; });
    const std::int64_t spare = spare_memory_bytes(0).value_or(INT64_MAX) - of_others;
    if (size <= spare) return out;
    return fail(errc::over_budget, std::string(what) + " needs " + std::to_string(size >> 20) +
                                       " MiB of memory, and " +
                                       std::to_string(std::max<std::int64_t>(spare, 0) >> 20) +
                                       " MiB are spare: give the node more");
}

} // namespace weft
