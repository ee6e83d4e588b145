#include "node/address_limit.hpp"

#include "base/system/machine.hpp"
#include "recovery/working_memory.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <sys/auxv.h>
#include <unistd.h>

namespace weft {
namespace {

// From here on, the reserve that grows with the state is enough for all threads.
constexpr std::int64_t ample_address_bytes = std::int64_t{8} << 30U;
// Tells the new process what LD_PRELOAD was, so that the programs which it starts get that.
constexpr const char* outer_preload_name = "WEFT_OUTER_PRELOAD";

bool is_allocator_changed = false;
bool is_allocator_unfit = false;

bool is_tight(address_kind which) {
    return address_limit_bytes(which).value_or(ample_address_bytes) < ample_address_bytes;
}

void restore_environment(const std::string& preload) {
    preload.empty() ? ::unsetenv("LD_PRELOAD") : ::setenv("LD_PRELOAD", preload.c_str(), 1);
    ::unsetenv("MALLOC_ARENA_MAX");
    ::unsetenv(outer_preload_name);
}

} // namespace

void fit_allocator_to_address_limit(char** argv) {
    if (const char* outer = std::getenv(outer_preload_name)) {
        is_allocator_changed = true;
        return restore_environment(outer);
    }
    if (!is_tight(address_kind::all) && !is_tight(address_kind::writable)) return;
    const char* given = std::getenv("LD_PRELOAD");
    const std::string preload = given == nullptr ? "" : given;
    const bool can_preload = ::getauxval(AT_BASE) != 0 && ::getauxval(AT_SECURE) == 0;
    const bool is_chosen = preload.find("malloc") != std::string::npos; // by the user
    std::error_code failed;
    const auto program = std::filesystem::read_symlink("/proc/self/exe", failed);
    is_allocator_unfit = !can_preload || !is_chosen; // unless the program is executed anew
    if (!can_preload || is_chosen || failed) return;
    ::setenv(outer_preload_name, preload.c_str(), 1);
    ::setenv("LD_PRELOAD", (preload + " libstdc++.so.6 libc.so.6").c_str(), 1);
    ::setenv("MALLOC_ARENA_MAX", "1", 1);
    ::execv(program.c_str(), argv);
    restore_environment(preload);
}

bool has_changed_allocator() { return is_allocator_changed; }

bool may_run_out_of_addresses() { return is_allocator_unfit; }

std::int64_t address_reserve_bytes() {
    if (!is_allocator_changed) return 224 << 20;
    constexpr std::uint64_t requests_bytes_max = 512U << 20U;
    return (96 << 20) + static_cast<std::int64_t>(
                            std::min(addresses_for_requests().value_or(0), requests_bytes_max));
}

} // namespace weft
