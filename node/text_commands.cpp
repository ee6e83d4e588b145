#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands and options for texts and lists.
namespace weft {

void describe_texts(CLI::App& app, const chosen_command& chosen) {
    auto [convert, converted] = new_command<convert_command>(
        app, chosen, "convert",
        "make lists, sets or maps of JSON that is kept as one value, or texts of registers");
    convert.footer(
        "Example:\n  weft convert user:42\n  weft convert notes --type text\n  weft convert "
        "order:7 --type map"
        "\n\nKEY is a register, "
        "or a map with such registers.");
    one_key_options(convert, converted.to);
    field_option(convert, converted.to.fields);

    auto [edit, edited] = new_command<edit_command>(
        app, chosen, "edit", "edit a text in $VISUAL or $EDITOR, while others write");
    edit.footer("Example:\n  EDITOR=nano weft edit notes");
    one_key_options(edit, edited.to);
    field_option(edit, edited.to.fields);
}

} // namespace weft
