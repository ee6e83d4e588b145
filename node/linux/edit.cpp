#include "base/plain_text.hpp"
#include "base/shell_word.hpp"
#include "crdt/sequence/text_difference.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <unistd.h>

namespace weft {
namespace json = boost::json;
namespace {

struct seen_text {
    std::string text;
    json::value items;            // the identity of its characters, which the node needs to merge
    json::value document = false; // the creation of the remove_wins_map around it, if there is one
    std::vector<std::size_t> part_starts = {}; // as in text_edits
};

std::vector<std::size_t> part_starts_in(const json::object& read) {
    const json::value* all = read.if_contains("part_starts");
    return all == nullptr ? std::vector<std::size_t>()
                          : json::value_to<std::vector<std::size_t>>(*all);
}

result<seen_text> read_text(const edit_command& args) {
    auto node = connect_to_write(args.to);
    if (!node) return fail(node.error());
    std::string field = field_parameter(args.to.fields);
    auto answer =
        node->ask("GET", target_of({"objects", args.to.key},
                                   {{"type", "text"}, {"items", "true"}, {"field", field}}));
    auto document_of = [](const result<json::value>& read) {
        const json::value* name = read ? read->as_object().if_contains("document") : nullptr;
        return name == nullptr ? json::value(false) : *name;
    };
    if (answer)
        return seen_text{std::string(answer->at("value").as_string()), answer->at("items"),
                         document_of(answer), part_starts_in(answer->as_object())};
    if (answer.error().code != errc::not_found) return fail(answer.error());
    auto other = node->ask("GET", target_of({"objects", args.to.key}, {{"field", field}}));
    if (!other) {
        auto whole =
            node->ask("GET", target_of({"objects", args.to.key}, {{"type", "remove_wins_map"}}));
        return seen_text{"", "", document_of(whole)};
    }
    return fail(errc::wrong_type,
                "'" + args.to.key + "' is a " + plain(other->at("type")) +
                    ", not a text. To convert a register to a text: weft convert " +
                    word_for_shell(args.to.key) + " --type text" + area_option(args.to.area));
}

result<std::string> new_file(std::string_view content) {
    std::string name = (std::filesystem::temp_directory_path() / "weft-edit-XXXXXX.txt").string();
    int file = ::mkstemps(name.data(), 4);
    if (file < 0) return fail(errc::io_failed, name + ": " + std::strerror(errno));
    (void)::close(file);
    std::ofstream out(name, std::ios::binary);
    out << content;
    out.close();
    if (!out) return fail(errc::io_failed, name + " cannot be written");
    return name;
}

// The saved text, with the line ends, the byte-order mark and the final newline as they were before. Editors
// change these on their own.
std::string as_before(std::string saved, std::string_view before) {
    if (without_byte_order_mark(before) == before) saved = without_byte_order_mark(saved);
    if (!before.empty() && before.find('\r') == before.npos) std::erase(saved, '\r');
    bool ended = before.empty() || before.ends_with('\n');
    if (!ended && saved.ends_with('\n')) saved.pop_back();
    return saved;
}

std::size_t units_before(std::string_view text, std::size_t at) {
    return extent_of(text.substr(0, at)).units;
}

} // namespace

int run(const edit_command& args) {
    auto before = read_text(args);
    if (!before) return complain(before.error());
    auto file = new_file(before->text);
    if (!file) return complain(file.error());
    const char* editor = std::getenv("VISUAL");
    if (editor == nullptr || *editor == '\0') editor = std::getenv("EDITOR");
    if (editor == nullptr || *editor == '\0') editor = "vi";
    // Runs through a shell, because the variable may hold options.
    int ended = std::system((std::string(editor) + " " + word_for_shell(*file)).c_str());
    auto keep = [&](const error& why) {
        print_error("weft: what you wrote is kept in " + *file);
        return complain(why);
    };
    if (ended != 0)
        return keep({errc::aborted, std::string("'") + editor + "' failed: nothing was changed"});
    std::ifstream in(*file, std::ios::binary);
    std::string saved((std::istreambuf_iterator<char>(in)), {});
    std::string after = as_before(std::move(saved), before->text);
    if (!is_utf8(after))
        return keep({errc::invalid_argument, "the editor saved text that is not UTF-8"});

    json::array changes;
    for (const replacement& each : text_edits(before->text, after, before->part_starts)) {
        std::size_t first = units_before(before->text, each.first);
        changes.push_back(
            json::object{{"at", first},
                         {"count", units_before(before->text, each.end) - first},
                         {"text", after.substr(each.new_first, each.new_end - each.new_first)}});
    }
    if (!changes.empty()) {
        json::object edit{{"items", before->items}, {"changes", std::move(changes)}};
        if (before->document.is_string())
            edit["document"] = before->document; // it may be deleted by now
        auto merged = commit_operation(args.to, "edit", std::move(edit));
        if (!merged) return keep(merged.error());
    } else {
        print_error("weft: nothing was changed");
    }
    std::error_code unused;
    std::filesystem::remove(*file, unused);
    return done;
}

} // namespace weft
