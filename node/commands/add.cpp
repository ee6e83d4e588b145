#include "node/commands.hpp"

namespace weft {

int run(const add_command& args) {
    return run_operation(args.to, "add",
                         {{"members", members_from_args(args.members, args.to.as_string)}});
}

} // namespace weft
