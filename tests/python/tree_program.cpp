// The C++ side of trees_test.py. Each line of standard input is a command, and is answered with the tree.
// usage: tree_program DIRECTORY PEER_URL
#include "include/weft/weft.hpp"

#include <iostream>
#include <string>

namespace {

struct part {
    std::string name;

    static constexpr auto weft_fields = std::tuple(weft::field("name", &part::name));
};

} // namespace

int main(int count, char** words) try {
    if (count != 3) return 1;
    const std::string url = words[2];
    auto r =
        weft::open_replica(words[1], {.name = "cpp", .peers = {url}}, [](const weft::log_event&) {
        }).value();
    const auto scene = r->tree<part>("part:");
    weft::undo_stack edits(*r);
    for (std::string command, key, parent; std::cin >> command;) {
        if (command == "meet") {
            r->resume_peer(url).value();
            r->wait_for_peer(url, weft::peer_wait::until_it_has_all, 300'000).value();
            r->wait_for_peer(url, weft::peer_wait::until_it_gave_all, 300'000).value();
            r->pause_peer(url).value();
        } else if (command == "undo") {
            edits.undo().value();
        } else if (std::cin >> key >> parent) {
            edits
                .transact(command,
                          [&](weft::transaction& t) {
                              return command == "insert"
                                         ? scene.in(t).insert("part:" + key, {key},
                                                              weft::below("part:" + parent))
                                         : scene.in(t).move("part:" + key,
                                                            weft::below("part:" + parent));
                          })
                .value();
        }
        const weft::tree_view now = scene.view().value();
        for (const weft::tree_row& row : now.rows())
            std::cout << std::string(row.depth, '.') << now.get<part>(row.key).value().name << ' ';
        std::cout << '\n' << std::flush;
    }
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 2;
}
