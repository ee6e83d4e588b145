// In the place of node/linux/.
#include "base/system/machine.hpp"
#include "node/address_limit.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace {

int refuse_command(std::string_view name, std::string_view remedy) {
    print_error(needs_linux(name, remedy).detail);
    return wrong_usage;
}

} // namespace

int run(const edit_command& /*args*/) {
    return refuse_command("weft edit", "use 'weft insert', or the node's web page");
}

int run(const primary_run_command& /*args*/) {
    return refuse_command("weft primary run", "run the program at the members there");
}

int run(const stdio_command& /*args*/) {
    return refuse_command("weft stdio", "link to this node over tls: or wss:");
}

// Windows has no limit of addresses.
void fit_allocator_to_address_limit(char** /*argv*/) {}

bool has_changed_allocator() { return false; }

bool may_run_out_of_addresses() { return false; }

std::int64_t address_reserve_bytes() { return 0; }

} // namespace weft
