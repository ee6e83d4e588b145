#include "base/path_text.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "recovery/disk/posix_calls.hpp"
#include "replica/types/attachment.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace weft {

int run(const attach_command& args) {
    const std::string& file = args.words.back();
    std::vector<std::string> fields = args.to.fields;
    fields.insert(fields.end(), args.words.begin(), args.words.end() - 1);
    // As from a pattern of the shell, such as *.jpg.
    if (std::size_t count = args.words.size();
        count > 1 && args.words[count - 2].find('.') != std::string::npos &&
        ::access(args.words[count - 2].c_str(), F_OK) == 0) {
        print_error("weft: '" + args.words[count - 2] +
                    "' is a file, and a field takes only one: attach each "
                    "by itself. If it is the name of a field, give it with --field");
        return wrong_usage;
    }
    const bool is_input = file == "-";
    owned_descriptor opened(is_input ? ::dup(STDIN_FILENO) : open_path(file, O_RDONLY));
    struct stat facts{};
    if (opened.number < 0 || ::fstat(opened.number, &facts) != 0)
        return complain(refused("open", file).value());
    if (S_ISDIR(facts.st_mode))
        return complain({errc::invalid_argument,
                         path_text(file) + " is a directory: attach each file by itself"});
    std::optional<std::uint64_t> size; // files of /proc say that they are empty
    if (!is_input && S_ISREG(facts.st_mode) && facts.st_size > 0)
        size = static_cast<std::uint64_t>(facts.st_size);

    auto node = client::connect(args.to.dir, args.to.area);
    if (!node) return complain(node.error());
    progress_line line = progress_line::for_terminal();
    std::uint64_t sent = 0;
    auto read = [&](std::span<char> into) -> result<std::size_t> {
        ssize_t got =
            uninterrupted([&] { return ::read(opened.number, into.data(), into.size()); });
        if (got < 0) return refused("read", file);
        sent += static_cast<std::uint64_t>(got);
        if (line.due()) line.show_bytes("attaching", sent, size.value_or(0));
        return static_cast<std::size_t>(got);
    };
    auto made =
        node->upload(target_of({"attachments", args.to.key},
                               {{"field", field_parameter(fields)},
                                {"type", args.to.type.empty() ? media_type_of(file) : args.to.type},
                                {"kept", args.kept == 0 ? "" : std::to_string(args.kept)},
                                {"document", args.to.in_document ? "true" : ""},
                                {"ack", args.to.ack},
                                {"timeout_ms", ms_parameter(args.to.timeout_s)}}),
                     size, read);
    line.clear();
    if (!made) return complain(made.error());
    print_content(args.json ? to_text(*made) : plain(made->at("reference")));
    return done;
}

} // namespace weft
