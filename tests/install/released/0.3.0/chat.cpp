// A chat between two processes. Each person's lines are a list, and a subscription prints those of the other:
// first what is there already, then what arrives.
//
//   chat DIR NAME LISTEN-URL PEER-URL
//
// Lines on standard input are said. At its end the program says "bye", and waits until that is the other's
// last line, too.
#include <condition_variable>
#include <cstdio>
#include <iostream>
#include <map>
#include <mutex>
#include <weft/weft.hpp>

namespace {

int complain(const weft::error& why) {
    std::fprintf(stderr, "%s\n", weft::to_string(why).c_str());
    return 2;
}

} // namespace

int main(int argc, char** argv) {
    if (argc != 5) {
        std::fprintf(stderr,
                     "usage: chat DIR NAME LISTEN-URL PEER-URL\n"
                     "  for example: chat /tmp/ann ann unix:/tmp/ann.sock unix:/tmp/bob.sock\n");
        return 1;
    }
    std::string name = argv[2];
    auto opened = weft::open_replica(
        argv[1], {.name = name, .listen = {argv[3]}, .peers = {argv[4]}, .close_ms_max = 30'000},
        [](const weft::log_event&) {});
    if (!opened) return complain(opened.error());
    weft::replica& room = **opened;

    const std::string prefix = "lines:";
    std::map<std::string, std::size_t> printed; // how many lines, by key
    std::mutex lock;
    std::condition_variable changed;
    bool other_left = false;
    auto hear = [&](const weft::change_event& change) {
        for (const weft::object_change& list : change.objects) {
            std::string who = list.key.substr(prefix.size());
            if (who == name) continue;
            auto lines = room.list<std::string>(list.key).elements();
            if (!lines || lines->empty()) continue;
            for (std::size_t& at = printed[list.key]; at < lines->size(); ++at)
                std::printf("%s: %s\n", who.c_str(), (*lines)[at].c_str());
            std::fflush(stdout);
            std::lock_guard hold(lock);
            other_left = lines->back() == "bye";
            changed.notify_all();
        }
    };
    // The link may have brought lines since open_replica, so the subscription begins with the state. It ends
    // before what `hear` uses is gone.
    weft::scoped_subscription hearing(room,
                                      room.subscribe_prefix(prefix, hear, weft::start_with::state));

    // A list can be written once the peer has said that its release reads lists.
    if (auto met = room.wait_for_peer(argv[4], weft::peer_wait::until_it_gave_all); !met)
        return complain(met.error());
    auto say = [&](const std::string& text) {
        return room.transact([&](weft::transaction& t) {
            return t.list<std::string>(prefix + name).push_back(text);
        });
    };
    for (std::string text; std::getline(std::cin, text);) {
        auto said = say(text);
        if (!said) return complain(said.error());
        if (auto safe = said->wait(weft::ack_level::replicated(2)); !safe)
            return complain(safe.error());
    }
    if (auto said = say("bye"); !said) return complain(said.error());
    std::unique_lock hold(lock);
    changed.wait(hold, [&] { return other_left; });
    hold.unlock();
    // The other waits for our "bye". Closing waits for its confirmation while there is a link; this wait
    // gives a lost link the time to come back. A timeout is no failure: the other has left.
    (void)room.wait_for_peer(argv[4], weft::peer_wait::until_it_has_all,
                             weft::limits::backoff_ms_max);
}
