#include "node/commands.hpp"

namespace weft {

int run(const remove_command& args) {
    if (args.at) return run_operation(args.to, "remove", {{"at", *args.at}, {"count", args.count}});
    auto members = members_from_args(args.members, args.to.as_string);
    if (!members) return complain(members.error());
    return run_operation(args.to, "remove", {{"members", std::move(*members)}});
}

} // namespace weft
