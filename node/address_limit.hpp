#pragma once
#include <cstdint>

// mimalloc takes 32 MiB of addresses for each thread, and a node has up to twenty threads. Under `ulimit -v`
// or `-d` that leaves little for the data, and ends the process when one more thread begins to work.
namespace weft {

// Under a tight limit, executes this program anew with the C library's allocator, in one arena. Call it first
// in `main`. A static program cannot change its allocator, and goes on as it is.
void fit_allocator_to_address_limit(char** argv);
// Whether this process is the result of that.
[[nodiscard]] bool has_changed_allocator();
// Whether the limit is tight, and this program could not change its allocator.
[[nodiscard]] bool may_run_out_of_addresses();
// What to give to reserve_addresses.
[[nodiscard]] std::int64_t address_reserve_bytes();

} // namespace weft
