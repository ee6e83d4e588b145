// A program outside weft: two replicas in DIRECTORY, one of which listens, end equal.
// usage: app DIRECTORY
#include "base/result.hpp" // its own
#include "crdt/set.hpp"    // weft's, as the manual of 0.6.0 includes it

#include <cstdio>
#include <weft/crdt/set.hpp> // the same file again
#include <weft/recovery/archive/backup.hpp>
#include <weft/weft.hpp>

static result compare(const std::string& directory) {
    auto berlin = weft::open_replica(directory + "/berlin",
                                     {.name = "berlin", .listen = {"tcp://127.0.0.1:0"}});
    if (!berlin) return result::different;
    auto oslo =
        weft::open_replica(directory + "/oslo", {.name = "oslo", .peers = (*berlin)->listening()});
    if (!oslo) return result::different;
    auto change =
        (*oslo)->transact([](weft::transaction& t) { t.set<std::string>("tags").add("red"); });
    if (!change || !change->wait(weft::ack_level::majority(), 20'000)) return result::different;
    auto tags = (*berlin)->set<std::string>("tags").elements();
    return tags && tags->size() == 1 ? result::equal : result::different;
}

int main(int, char** arguments) {
    if (compare(arguments[1]) != result::equal) return 1;
    std::printf("weft %d.%d: equal\n", WEFT_VERSION_MAJOR, WEFT_VERSION_MINOR);
}
