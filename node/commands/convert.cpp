#include "json/values.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const convert_command& args) {
    auto count = commit_operation(args.to, "convert", {});
    if (!count) return complain(count.error());
    print_line(to_text(*count) + " converted");
    return done;
}

} // namespace weft
