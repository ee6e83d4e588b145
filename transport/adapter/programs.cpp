#include "base/first_directory.hpp"
#include "base/system/machine.hpp"
#include "base/system/process.hpp"
#include "base/system/sockets.hpp"
#include "transport/adapter/adapter.hpp"

#include <array>

namespace weft {
namespace {

result<std::vector<std::string>> words_of_command(const std::string& command) {
    std::vector<std::string> out;
    bool in_word = false;
    char quote = 0;
    for (char one : command) {
        if (quote == 0 && (one == ' ' || one == '\t')) {
            in_word = false;
            continue;
        }
        if (!std::exchange(in_word, true)) out.emplace_back();
        if (quote == 0 ? one == '\'' || one == '"' : one == quote) {
            quote = quote == 0 ? one : '\0';
        } else {
            out.back() += one;
        }
    }
    if (quote != 0) return fail(errc::invalid_argument, "a quote is not closed");
    if (out.empty()) return fail(errc::invalid_argument, "it names no program");
    return out;
}

result<own_stream> run_program(const std::string& command, const first_directory& home) {
    auto words = words_of_command(command);
    if (!words) return fail(words.error());
    std::array<int, 2> ends{};
    if (!open_socket_pair(ends)) return own_stream(-1);
    own_stream out(ends[0]);
    auto program = running_program::start(std::move(*words), ends[1], home.if_left());
    close_socket(ends[1]);
    if (!program) return fail(program.error());
    out.keeps = std::shared_ptr<void>(nullptr, [it = *program](void*) { it->end(); });
    out.why_ended = [it = *program] { return it->why_ended(); };
    return out;
}

result<void> check_command(const std::string& command) {
    if (is_windows) return fail(needs_linux("exec:", "use tls: or wss:"));
    auto words = words_of_command(command);
    return words ? result<void>{} : fail(words.error());
}

} // namespace

transport_maker over_programs() {
    return [](const transport_context& with) {
        auto run = [home = first_directory()](const std::string& command) {
            return run_program(command, home);
        };
        return over_dialed_streams({run}, {}, check_command)(with);
    };
}

} // namespace weft
