#include "recovery/memory_claim.hpp"

#include "recovery/working_memory.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace weft {

result<memory_claim> claim_memory(std::uint64_t size_bytes, std::string_view what) {
    constexpr std::int64_t small_bytes = 4 << 20; // more than that is kept in reserve
    static std::atomic<std::int64_t> claimed_bytes = 0;
    thread_local std::int64_t own_bytes = 0;
    const auto size = static_cast<std::int64_t>(size_bytes);
    if (size <= small_bytes) return memory_claim();
    const std::int64_t before = claimed_bytes.fetch_add(size);
    const bool is_alone = before == own_bytes;
    own_bytes += size;
    memory_claim out(nullptr, [size](const void*) {
        claimed_bytes -= size;
        own_bytes -= size;
    });
    const std::int64_t spare = memory_for_a_moment(before + size) - before;
    if (size <= spare) return out;
    return fail(
        is_alone ? errc::over_limit : errc::over_budget,
        std::string(what) + " needs " + std::to_string((size >> 20) + 1) + " MiB of memory, and " +
            std::to_string(std::max<std::int64_t>(spare, 0) >> 20) +
            (is_alone ? " MiB are spare: give the node more" : " MiB are spare now: try again"));
}

} // namespace weft
