#include "node/commands.hpp"

namespace weft {

int run(const expire_command& args) {
    if (args.after_ms == 0) return run_operation(args.to, "persist", {});
    return run_operation(args.to, "expire", {{"expire_ms", args.after_ms}});
}

} // namespace weft
