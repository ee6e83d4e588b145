// An application for library_test.py. Each line of its input is a command, with tabs between the words. It
// answers each with one line.
#include "recovery/archive/restore.hpp"

#include <iostream>
#include <sstream>
#include <weft/weft.hpp>

namespace {

struct note {
    std::string title;
    int minutes = 0;

    static constexpr auto weft_fields = std::tuple(
        weft::field("title", &note::title), weft::field("minutes", &note::minutes).as_counter());
};

using words = std::vector<std::string>;

// open DIRECTORY [OPTION VALUE]...
weft::replica_options options_in(const words& given) {
    weft::replica_options out;
    for (std::size_t at = 2; at < given.size(); at += 2) {
        const std::string& name = given[at];
        const std::string& text = given.at(at + 1);
        if (name == "name") out.name = text;
        if (name == "cluster") out.cluster = text;
        if (name == "listen") out.listen.push_back(text);
        if (name == "peer") out.peers.push_back(text);
        if (name == "join") out.join.push_back(text);
        if (name == "secret") out.tls.secret = text;
        if (name == "key") out.dir_key = text;
        if (name == "invitation") out.invitation = text;
        if (name == "archive") out.archive = {.url = text, .store = {.plain = true}};
        if (name == "cache") out.cache_bytes = std::stoull(text);
    }
    out.transports["exec"] = weft::over_programs();
    return out;
}

// COMMAND AREA KEY ...
std::string answer_in(weft::replica area, const words& given) {
    const std::string& command = given[0];
    const std::string& key = given.at(2);
    if (command == "put") area.documents<note>("note:").put(key, {given.at(3), 5}).value();
    if (command == "get") return area.documents<note>("note:").get(key).value()->title;
    if (command == "attach") weft::attach(area, {key, "photo"}, given.at(3)).value();
    if (command == "save")
        weft::read_attachment(area, weft::attachment_at(area, {key, "photo"}).value(), given.at(3))
            .value();
    if (command == "sql")
        return to_string(weft::sql(area.freeze().value(), key).value().rows.at(0).at(0));
    if (command == "count") return std::to_string(area.counter(key).read().value());
    while (command == "count_up") { // until it is killed
        area.transact([&](weft::transaction& t) { return t.counter(key).increment(); })
            .value()
            .wait(weft::ack_level::disk())
            .value();
        std::cout << area.counter(key).read().value() << '\n' << std::flush;
    }
    return "ok";
}

std::string answer(std::optional<weft::durable_replica>& open, const words& given) {
    const std::string& command = given.at(0);
    if (command == "restore")
        return std::to_string(
            weft::restore(given.at(1), given.at(2), {.as_cluster = "copy"}).value().objects);
    if (command == "open") open = weft::open_replica(given.at(1), options_in(given)).value();
    if (!open) return "nothing is open";
    weft::replica& node = **open;
    if (command == "open") return weft::to_string(node.id());
    if (command == "url") return node.listening().at(0);
    if (command == "uploaded") return node.pending().value().uploaded ? "yes" : "no";
    if (command != "close") return answer_in(node.area(given.at(1)), given);
    node.close().value();
    open.reset();
    return "ok";
}

} // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): the test then sees that the program has ended
int main() {
    std::optional<weft::durable_replica> open;
    for (std::string line; std::getline(std::cin, line);) {
        words given;
        std::istringstream all(line);
        for (std::string word; std::getline(all, word, '\t');) given.push_back(word);
        try {
            std::cout << answer(open, given) << '\n';
        } catch (const std::exception& why) {
            std::cout << "failed: " << why.what() << '\n';
        }
    }
}
