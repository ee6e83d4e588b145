// Two people rearrange one robot while they are apart. Their moves would close a cycle, and still no part is
// lost. One of them follows the tree as a widget would, and undoes a removal.
//
//   scene DIR    keeps two replicas in DIR/ann and DIR/bob, which must be new
#include <chrono>
#include <cstdio>
#include <exception>
#include <string>
#include <thread>
#include <vector>
#include <weft/weft.hpp>

namespace {

struct part {
    std::string name;

    static constexpr auto weft_fields = std::tuple(weft::field("name", &part::name));
};

void draw(const char* title, const weft::tree_nodes& scene) {
    const weft::tree_view now = scene.view().value();
    std::printf("%s\n", title);
    for (const weft::tree_row& row : now.rows())
        std::printf("%*s%s\n", static_cast<int>(2 + (2 * row.depth)), "",
                    now.get<part>(row.key).value().name.c_str());
}

void print_changes(weft::tree_feed& feed) {
    const std::vector<weft::tree_change> changes = feed.take().value();
    for (const weft::tree_change& one : changes) {
        if (one.what == weft::live_change::kind::changed) continue; // only its record
        std::printf("%s %s at %zu below %s\n", std::string(to_string(one.what)).c_str(),
                    one.key.c_str(), one.at, one.parent.c_str());
    }
}

void run(const std::string& dir) {
    const std::string url = "unix:" + dir + "/ann.sock";
    auto quiet = [](const weft::log_event&) {};
    auto ann = weft::open_replica(dir + "/ann", {.name = "ann", .listen = {url}}, quiet).value();
    auto bob = weft::open_replica(dir + "/bob", {.name = "bob", .peers = {url}}, quiet).value();
    auto meet = [&] {
        bob->wait_for_peer(url, weft::peer_wait::until_it_has_all).value();
        bob->wait_for_peer(url, weft::peer_wait::until_it_gave_all).value();
    };
    const auto anns = ann->tree<part>("part:");
    const auto bobs = bob->tree<part>("part:");
    anns.insert("part:body", {"Body"}).value();
    anns.insert("part:arm", {"Arm"}, weft::below("part:body")).value();
    anns.insert("part:hand", {"Hand"}, weft::below("part:arm")).value();
    anns.insert("part:camera", {"Camera"}, weft::before("part:arm")).value();
    meet();
    draw("At first:", bobs);

    // With a plain parent field, the arm and the camera would now be each other's parent, and both vanish.
    bob->pause_peer(url).value();
    anns.move("part:camera", weft::below("part:hand")).value();
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    bobs.move("part:arm", weft::below("part:camera")).value();
    bob->resume_peer(url).value();
    meet();
    draw("Bob's move was the later one, and has yielded:", bobs);

    // A widget gets the same changes from `on_change`, without asking.
    weft::tree_feed feed = bobs.feed();
    feed.take().value(); // the nodes that are there
    weft::undo_stack edits(*bob);
    edits.transact("Remove", [&](weft::transaction& t) { return bobs.in(t).remove("part:hand"); })
        .value();
    print_changes(feed);
    edits.undo().value();
    print_changes(feed);
    meet();
    draw("Ann sees:", anns);
}

} // namespace

int main(int argc, char** argv) {
    if (argc != 2) {
        std::fprintf(stderr, "usage: scene DIR\n");
        return 1;
    }
    try {
        run(argv[1]);
    } catch (const std::exception& why) {
        std::fprintf(stderr, "%s\n", why.what());
        return 2;
    }
}
