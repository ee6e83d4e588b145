// Two people in one note and one shopping list, at the same time: what both write stays, and undo takes back
// one's own edits only.
//
//   notes DIR    keeps two replicas in DIR/ann and DIR/bob
#include <cstdio>
#include <string>
#include <weft/weft.hpp>

namespace {

int complain(const weft::error& why) {
    std::fprintf(stderr, "%s\n", weft::to_string(why).c_str());
    return 2;
}

} // namespace

int main(int argc, char** argv) {
    if (argc != 2) {
        std::fprintf(stderr, "usage: notes DIR\n");
        return 1;
    }
    std::string dir = argv[1];
    std::string url = "unix:" + dir + "/ann.sock";
    auto quiet = [](const weft::log_event&) {};
    auto ann = weft::open_replica(dir + "/ann", {.name = "ann", .listen = {url}}, quiet);
    if (!ann) return complain(ann.error());
    auto bob = weft::open_replica(dir + "/bob", {.name = "bob", .peers = {url}}, quiet);
    if (!bob) return complain(bob.error());

    // Everything that one has written is at the other.
    auto meet = [&] {
        auto given = (*bob)->wait_for_peer(url, weft::peer_wait::until_it_has_all);
        return given ? (*bob)->wait_for_peer(url, weft::peer_wait::until_it_gave_all) : given;
    };
    if (auto met = meet(); !met) return complain(met.error());

    weft::text_handle anns = (*ann)->text("note");
    weft::text_handle bobs = (*bob)->text("note");
    weft::edit_history history; // of what bob writes
    bobs.remember(history);
    if (auto done = anns.insert(0, "Meet at noon."); !done) return complain(done.error());
    if (auto met = meet(); !met) return complain(met.error());

    // At the same time, in the same sentence.
    (void)(*bob)->pause_peer(url);
    (void)anns.insert(8, "the harbour at ");
    (void)bobs.replace(8, 4, "one");
    (void)(*ann)->list<std::string>("shopping").push_back("bread");
    (void)(*bob)->list<std::string>("shopping").push_back("milk");
    (void)(*bob)->resume_peer(url);
    if (auto met = meet(); !met) return complain(met.error());
    std::printf("%s\n", anns.str()->c_str());

    if (auto undone = bobs.undo(); !undone) return complain(undone.error());
    if (auto met = meet(); !met) return complain(met.error());
    std::printf("%s\n", anns.str()->c_str());
    std::printf("both have %zu things to buy\n", *(*bob)->list<std::string>("shopping").size());
    return *anns.str() == *bobs.str() ? 0 : 2;
}
