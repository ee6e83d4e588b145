#include "node/commands.hpp"

namespace weft {

int run(const add_command& args) {
    auto members = members_from_args(args.members, args.to.as_string);
    if (!members) return complain(members.error());
    return run_operation(args.to, "add", {{"members", std::move(*members)}});
}

} // namespace weft
