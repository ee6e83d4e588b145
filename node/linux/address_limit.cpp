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
// These tell the new process what the user had set, so that the programs which it starts get that.
constexpr const char* outer_preload_name = "WEFT_OUTER_PRELOAD";
constexpr const char* outer_arenas_name = "WEFT_OUTER_ARENAS";

bool is_allocator_changed = false;
bool is_allocator_unfit = false;

bool is_tight(address_kind which) {
    return address_limit_bytes(which).value_or(ample_address_bytes) < ample_address_bytes;
}

std::string variable(const char* name) {
    const char* given = std::getenv(name);
    return given == nullptr ? "" : given;
}

void restore_variable(const char* name, const char* outer_name) {
    const std::string outer = variable(outer_name);
    outer.empty() ? ::unsetenv(name) : ::setenv(name, outer.c_str(), 1);
    ::unsetenv(outer_name);
}

void restore_environment() {
    restore_variable("LD_PRELOAD", outer_preload_name);
    restore_variable("MALLOC_ARENA_MAX", outer_arenas_name);
}

} // namespace

void fit_allocator_to_address_limit(char** argv) {
    if (std::getenv(outer_preload_name) != nullptr) {
        is_allocator_changed = true;
        return restore_environment();
    }
    if (!is_tight(address_kind::all) && !is_tight(address_kind::writable)) return;
    const std::string preload = variable("LD_PRELOAD");
    const bool can_preload = ::getauxval(AT_BASE) != 0 && ::getauxval(AT_SECURE) == 0;
    const bool is_chosen = preload.find("malloc") != std::string::npos; // by the user
    std::error_code failed;
    const auto program = std::filesystem::read_symlink("/proc/self/exe", failed);
    is_allocator_unfit = !can_preload || !is_chosen; // unless the program is executed anew
    if (!can_preload || is_chosen || failed) return;
    ::setenv(outer_preload_name, preload.c_str(), 1);
    ::setenv(outer_arenas_name, variable("MALLOC_ARENA_MAX").c_str(), 1);
    ::setenv("LD_PRELOAD", (preload + " libstdc++.so.6 libc.so.6").c_str(), 1);
    ::setenv("MALLOC_ARENA_MAX", "1", 1);
    ::execv(program.c_str(), argv);
    restore_environment();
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
