// Two people in one note and one shopping list, at the same time: what both write stays, and undo takes back
// one's own edits only. Then one of them finds notes by their tags.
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

    // A note is a map with a title and a set of tags. SQL reads the set as JSON.
    auto write_note = [](weft::replica& at, const char* key, const char* title, const char* tag) {
        (void)at.transact([&](weft::transaction& t) {
            (void)t.map(key).put("title", title);
            (void)t.map(key).set<std::string>("tags").add(tag);
        });
    };
    write_note(**ann, "note:1", "Boat", "trip");
    write_note(**ann, "note:2", "Tax", "home");
    write_note(**bob, "note:2", "Tax", "trip");
    write_note(**bob, "note:3", "Roof", "home");
    if (auto met = meet(); !met) return complain(met.error());
    auto found = (*ann)->sql("select title from note, json_each(note.tags) tag where tag.value = ? "
                             "order by title",
                             {.parameters = {"trip"}});
    if (!found) return complain(found.error());
    for (const auto& row : found->rows)
        std::printf("tagged trip: %s\n", weft::to_string(row[0]).c_str());
    return *anns.str() == *bobs.str() ? 0 : 2;
}
