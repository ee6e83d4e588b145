#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const completion_command& args) {
    say_as_is(args.script);
    return done;
}

} // namespace weft
