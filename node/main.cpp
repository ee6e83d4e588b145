#include "base/descriptors.hpp"
#include "base/system/process.hpp"
#include "node/address_limit.hpp"
#include "node/commands.hpp"
#include "node/drill/fence.hpp"
#include "node/terminal.hpp"

#include <cstdio>
#include <exception>

int main(int argc, char** argv) try {
    weft::fit_allocator_to_address_limit(argv);
    weft::streams_reserved until_the_end; // keeps 0 to 2 taken, even if they were closed
    const std::vector<std::string> words = weft::begin_program(argc, argv);
    std::vector<const char*> arguments;
    arguments.reserve(words.size());
    for (const std::string& word : words) arguments.push_back(word.c_str());
    std::set_new_handler([] { // in any thread, where the exception may end the process unseen
        std::fputs("weft: out of memory. Give the process more, or lower --memory-bytes-max\n",
                   stderr);
        throw std::bad_alloc();
    });
    auto parsed = weft::parse_command_line(static_cast<int>(arguments.size()), arguments.data());
    if (auto* asked = std::get_if<weft::command>(&parsed)) {
        if (auto refused = weft::confine_to_drill(*asked)) parsed = *refused;
    }
    const int* ended = std::get_if<int>(&parsed);
    int status = ended != nullptr ? *ended
                                  : std::visit([](const auto& one) { return weft::run(one); },
                                               std::get<weft::command>(parsed));
    weft::flush_output();
    return status;
} catch (const weft::output_lost& why) {
    why.explain();
    return weft::data_problem;
} catch (const std::exception& why) { // no memory left, most likely
    std::fprintf(stderr, "weft: %s\n", why.what());
    return weft::data_problem;
}
