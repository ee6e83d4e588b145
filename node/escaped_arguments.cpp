#include "node/escaped_arguments.hpp"

#include <CLI/CLI.hpp>

#include <string_view>

namespace weft {

namespace {

// The value of "--option=value", or the whole argument.
std::size_t content_start(const std::string& arg) {
    return arg.starts_with("--") ? arg.find('=') + 1 : 0;
}

} // namespace

std::string escape_argument(std::string arg) {
    std::size_t at = content_start(arg);
    std::string_view content = std::string_view(arg).substr(at);
    if ((content.starts_with('[') && content.ends_with(']')) || content == "++" ||
        content == "%%" || content.starts_with(argument_escape))
        arg.insert(at, 1, argument_escape);
    return arg;
}

std::string unescape_argument(std::string arg) {
    std::size_t at = content_start(arg);
    return arg.erase(at, arg[at] == argument_escape ? 1 : 0);
}

void unescape_options(CLI::App& of) {
    for (CLI::Option* one : of.get_options()) one->transform(unescape_argument);
    for (CLI::App* below : of.get_subcommands([](CLI::App*) { return true; }))
        unescape_options(*below);
}

} // namespace weft
