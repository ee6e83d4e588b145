#include "node/commands.hpp"

namespace weft {

int run(const set_command& args) {
    auto content = value_from_args(args.value, args.to, &args.to.fields);
    if (!content) return complain(content.error());
    return run_operation(args.to, "set", {{"value", std::move(*content)}});
}

} // namespace weft
