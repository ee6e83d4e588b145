// An inspector's tablet: an encrypted device.
#include "examples/inspections/client.hpp"
#include "examples/inspections/terminal.hpp"

#include <filesystem>
#include <fstream>

using namespace inspections;
using namespace std::chrono_literals;

namespace {

void show_list(const rows& jobs) {
    std::string line;
    for (const auto& [key, job] : jobs) line += (line.empty() ? "" : ", ") + key + " " + job.site;
    print("[list] " + (jobs.empty() ? "nothing" : line));
}

void show_sync(const std::string& label) { print("[sync] " + label); }

// Stands for the tablet's flight mode.
void set_online(weft::replica& device, bool online) {
    const auto status = device.status().value();
    for (const auto& peer : status.peers)
        (online ? device.resume_peer(peer.url) : device.pause_peer(peer.url)).value();
}

void edit_form(client& app, const std::string& command, std::istream& words) {
    const std::string key = next_word(words);
    const inspection as_opened = app.open(key);
    inspection edited = as_opened;
    if (command == "note") edited.notes += rest_of(words) + " ";
    if (command == "done") edited.done = true;
    if (command == "check") {
        const auto line = std::ranges::find(edited.checklist, next_word(words), &check::item);
        if (line == edited.checklist.end())
            throw std::runtime_error("the checklist has no such item");
        line->finding = rest_of(words);
    }
    app.save(key, as_opened, edited);
}

std::string view_photos(const client& app, const inspection& job) {
    std::ostringstream jpegs;
    for (const auto& photo : job.photos) app.load_photo(photo, jpegs);
    return std::to_string(jpegs.view().size()) + " bytes of photos";
}

std::string answer(weft::replica& device, client& app, const std::string& command,
                   std::istream& words) {
    if (command == "show") return summary(app.open(next_word(words)));
    if (command == "view") return view_photos(app, app.open(next_word(words)));
    if (command == "search") {
        app.search(rest_of(words));
    } else if (command == "note" || command == "check" || command == "done") {
        edit_form(app, command, words);
    } else if (command == "photo") {
        const std::string key = next_word(words);
        const std::string file = rest_of(words);
        std::ifstream jpeg(file, std::ios::binary);
        if (!jpeg) throw std::runtime_error("cannot read " + file);
        app.add_photo(key, jpeg);
    } else if (command == "offline" || command == "online") {
        set_online(device, command == "online");
    } else {
        return "search WORDS, show JOB, note JOB TEXT, check JOB ITEM FINDING, photo JOB FILE, "
               "view JOB, done JOB, offline, online, logout";
    }
    return "ok";
}

} // namespace

int main(int argc, char** argv) try {
    if (argc != 4 && argc != 5)
        throw std::runtime_error("usage: tablet DIRECTORY KEY-FILE INSPECTOR [INVITATION]");
    // The logout erases this folder, so nothing else may be in it.
    const std::string directory = std::string(argv[1]) + "/replica";
    terminal ui;
    auto options = tablet_options(argc == 5 ? argv[4] : "", argv[2]);
    options.callbacks = [&ui](std::function<void()> task) { ui.post(std::move(task)); };
    auto device = (argc == 5 ? weft::open_replica(directory, options)
                             : weft::open_existing_replica(directory, options))
                      .value();
    client app(*device, argv[3], {show_list, show_sync});

    auto log_out = [&]() -> std::string {
        if (!app.upload(2s)) return "not now: the office does not have all your work";
        device->close().value();
        std::filesystem::remove_all(directory);
        ui.quit();
        return "logged out, and erased the data";
    };
    ui.run([&](const std::string& command, std::istream& words) {
        return command == "logout" ? log_out() : answer(*device, app, command, words);
    });
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 1;
}
