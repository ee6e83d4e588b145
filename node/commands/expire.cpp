#include "node/commands.hpp"

namespace weft {

int run(const expire_command& given) {
    if (given.after_ms == 0) return run_operation(given.to, "persist", {});
    return run_operation(given.to, "expire", {{"expire_ms", given.after_ms}});
}

} // namespace weft
