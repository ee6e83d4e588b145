#include "node/commands.hpp"

namespace weft {

int run(const transfer_command& args) {
    return run_operation(args.to, "transfer", {{"amount", args.amount}, {"to", args.member}});
}

} // namespace weft
