#include "recovery/working_memory.hpp"

#include <algorithm>
#include <atomic>
#include <fstream>
#include <string>
#include <sys/resource.h>
#include <unistd.h>
#include <vector>
#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace weft {
namespace {

std::atomic<bool> left_to_application = false;
std::atomic<std::int64_t> reserved_address_bytes = 0;

// The number behind the word `name` in a file; without a name the first word. Nothing if that is no number.
std::optional<std::int64_t> number_in_file(const std::string& path, std::string_view name = {}) {
    std::ifstream in(path);
    for (std::string word; !name.empty() && in >> word && word != name;) {
    }
    std::int64_t out = 0;
    return in >> out ? std::optional(out) : std::nullopt;
}

// The least of what several bounds leave. Each keeps a reserve for what is not state.
class spare_memory {
public:
    explicit spare_memory(std::uint64_t state_bytes)
        : state_bytes_(static_cast<std::int64_t>(state_bytes)) {}

    void bound(std::int64_t limit_bytes, std::int64_t used_bytes) {
        constexpr std::int64_t mebibyte = 1 << 20;
        std::int64_t reserve =
            std::min(std::clamp(state_bytes_ / 3, 32 * mebibyte, 512 * mebibyte), limit_bytes / 3);
        least = std::min(least.value_or(INT64_MAX), limit_bytes - reserve - used_bytes);
        least_limit =
            std::min(least_limit.value_or(UINT64_MAX), static_cast<std::uint64_t>(limit_bytes));
    }
    // A cgroup and those above it. The kernel takes cached files and their names back before it ends
    // a process. Above memory.high a process hardly runs.
    void bound_by_cgroups(const std::string& root, std::string path, bool is_version_1) {
        for (;; path.resize(path.rfind('/'))) {
            std::string files = root + path + "/memory.";
            auto limit = number_in_file(files + (is_version_1 ? "limit_in_bytes" : "max"));
            if (auto high = number_in_file(files + "high"))
                limit = std::min(*high, limit.value_or(*high));
            auto used = limit
                            ? number_in_file(files + (is_version_1 ? "usage_in_bytes" : "current"))
                            : std::nullopt;
            if (limit && used && *limit < INT64_MAX / 2) {
                std::string all = is_version_1 ? "total_" : "";
                for (const char* cached : {"active_file", "inactive_file"})
                    *used -= number_in_file(files + "stat", all + cached).value_or(0);
                // Version 1 does not tell cached names from the kernel's other memory, which is small.
                *used -= (is_version_1 ? number_in_file(files + "kmem.usage_in_bytes")
                                       : number_in_file(files + "stat", "slab_reclaimable"))
                             .value_or(0);
                bound(*limit, *used);
            }
            if (path.find('/') == std::string::npos) return;
        }
    }

    std::optional<std::int64_t> least;
    std::optional<std::uint64_t> least_limit;

private:
    std::int64_t state_bytes_;
};

void bound_by_memory(spare_memory& out) {
    auto total = number_in_file("/proc/meminfo", "MemTotal:");
    auto available = number_in_file("/proc/meminfo", "MemAvailable:");
    if (total && available) {
        std::int64_t swap = number_in_file("/proc/meminfo", "SwapFree:").value_or(0);
        out.bound(*total * 1024, (*total - *available - swap) * 1024);
    }
    std::ifstream groups("/proc/self/cgroup");
    for (std::string line; std::getline(groups, line);) {
        constexpr std::string_view of_version_1 = ":memory:";
        if (line.starts_with("0::")) out.bound_by_cgroups("/sys/fs/cgroup", line.substr(3), false);
        if (std::size_t at = line.find(of_version_1); at != std::string::npos)
            out.bound_by_cgroups("/sys/fs/cgroup/memory", line.substr(at + of_version_1.size()),
                                 true);
    }
}

void bound_by_addresses(spare_memory& out, std::int64_t writable_bytes_max) {
    for (auto [which, name] :
         {std::pair(RLIMIT_AS, "VmSize:"), std::pair(RLIMIT_DATA, "VmData:")}) {
        rlimit limit{};
        if (::getrlimit(which, &limit) != 0 || limit.rlim_cur > INT64_MAX / 2) continue;
        std::int64_t reserved = reserved_address_bytes;
        if (which == RLIMIT_DATA) reserved = std::min(reserved, writable_bytes_max);
        if (auto used = number_in_file("/proc/self/status", name))
            out.bound(static_cast<std::int64_t>(limit.rlim_cur), (*used * 1024) + reserved);
    }
}

} // namespace

void reserve_addresses(std::int64_t size_bytes) { reserved_address_bytes = size_bytes; }

std::optional<std::uint64_t> addresses_for_requests() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return std::nullopt;
    return limit.rlim_cur / 6;
}

std::optional<std::uint64_t> memory_limit_bytes() {
    spare_memory out(0);
    bound_by_memory(out);
    bound_by_addresses(out, 0);
    return out.least_limit;
}

std::optional<std::int64_t> spare_memory_bytes(std::uint64_t state_bytes) {
    spare_memory out(state_bytes);
    bound_by_memory(out);
    // Only writable addresses count as data. They grow by 32 MiB at once, also after writes are refused.
    bound_by_addresses(out, 80 << 20);
    return out.least;
}

// Addresses that were freed still count, and no allocator says how many it has for this thread. So this takes
// blocks until one needs new addresses.
std::int64_t memory_for_a_moment(std::int64_t wanted_bytes) {
    constexpr std::int64_t block_bytes = 1 << 20;
    auto spare_addresses = [] {
        spare_memory out(0);
        bound_by_addresses(out, 32 << 20);
        return out.least.value_or(INT64_MAX);
    };
    spare_memory real(0);
    bound_by_memory(real);
    wanted_bytes = std::min(wanted_bytes, real.least.value_or(INT64_MAX));
    const std::int64_t addresses = spare_addresses();
    std::int64_t found = addresses;
    for (std::vector<std::string> blocks; found >= 0 && found < wanted_bytes;
         found += block_bytes) {
        blocks.emplace_back().reserve(block_bytes);
        if (spare_addresses() < addresses) break;
    }
    return std::min(found, wanted_bytes);
}

std::uint64_t resident_bytes() {
    std::ifstream all("/proc/self/statm");
    std::uint64_t addressed = 0;
    std::uint64_t resident = 0;
    all >> addressed >> resident; // in pages
    return all ? resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)) : 0;
}

void give_back_freed_memory() {
#ifdef __GLIBC__
    (void)::malloc_trim(0);
#endif
}

void leave_freed_memory_to_application() { left_to_application = true; }

bool application_has_freed_memory() { return left_to_application; }

} // namespace weft
