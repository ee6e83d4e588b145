#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const completion_command& args) {
    print_raw(args.script);
    return done;
}

} // namespace weft
