// The office: a member that serves the tablets.
#include "examples/inspections/office.hpp"

#include "examples/inspections/terminal.hpp"

#include <filesystem>
#include <fstream>
#include <weft/server.hpp>

using namespace inspections;

namespace {

// An invitation is a password, so only its owner may read the file.
std::string write_invitation(office& desk, const std::string& inspector) {
    using std::filesystem::perms;
    const std::string invitation = desk.invite(inspector);
    const std::string name = inspector + ".invite";
    std::ofstream file(name);
    std::filesystem::permissions(name, perms::owner_read | perms::owner_write);
    if (!(file << invitation << std::flush)) throw std::runtime_error("cannot write " + name);
    return "wrote " + name;
}

std::string answer(office& desk, const std::string& command, std::istream& words) {
    if (command == "invite") return write_invitation(desk, next_word(words));
    if (command == "revoke") {
        desk.revoke(next_word(words));
        return "ok";
    }
    if (command != "plan" && command != "note" && command != "show" && command != "reassign" &&
        command != "drop-missing")
        return "invite WHO, revoke WHO, plan WHO JOB SITE, note WHO JOB TEXT, show WHO JOB, "
               "reassign WHO JOB TO, drop-missing WHO JOB";

    const std::string inspector = next_word(words);
    const std::string key = next_word(words);
    if (command == "show") return summary(desk.open(inspector, key));
    if (command == "drop-missing") desk.drop_missing_photos(inspector, key);
    if (command == "plan") desk.plan(inspector, key, rest_of(words));
    if (command == "note") desk.add_note(inspector, key, rest_of(words));
    if (command == "reassign" && !desk.reassign(inspector, key, next_word(words)))
        return "not now: the tablet may have unsent work";
    return "ok";
}

} // namespace

int main(int argc, char** argv) try {
    if (argc != 4)
        throw std::runtime_error("usage: office DIRECTORY DEVICE-KEY-FILE tls://HOST:PORT");
    auto options = office_options(argv[3]);
    options.device_key = argv[2];
    auto member = weft::open_replica(argv[1], options).value();
    auto for_operators = weft::serve(*member, {.control_socket = true}).value();
    office desk(*member);
    terminal().run([&](const std::string& command, std::istream& words) {
        return answer(desk, command, words);
    });
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 1;
}
