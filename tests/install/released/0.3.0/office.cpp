// An office and three gateways. The office holds all areas, and each gateway only that of its own site. One
// gateway is cut off for a while, one is replaced by an empty one, and one looks after a second site for a
// while.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <unistd.h>
#include <weft/weft.hpp>

namespace {

template <class T>
T must(weft::result<T> outcome) {
    if (!outcome) {
        std::fprintf(stderr, "%s\n", weft::to_string(outcome.error()).c_str());
        std::exit(1);
    }
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// Starts a gateway, and returns once it has its site.
weft::durable_replica start_gateway(const std::filesystem::path& directory, const std::string& name,
                                    const std::string& site) {
    auto gateway = must(weft::open_replica(
        directory.string(), {.name = name, .join = {"inproc:office"}, .hold = {site}}));
    must(gateway->wait_until_synced(site));
    return gateway;
}

weft::commit deliver(weft::replica& gateway, const char* site, int pumps) {
    return must(gateway.area(site).transact(
        [&](weft::transaction& t) { return t.counter("pumps").increment(pumps); }));
}

// Returns once two members have the change on their disks: the office and a gateway of that site.
void share(const weft::commit& change) { must(change.wait(weft::ack_level::replicated(2))); }

void show(const char* who, weft::replica& member, const char* site) {
    auto pumps = member.area(site).counter("pumps").read();
    std::string text = pumps ? std::to_string(*pumps) + " pumps"
                             : std::string(weft::to_string(pumps.error().code));
    std::printf("  %s reads %s: %s\n", who, site, text.c_str());
}

void run_sites(const std::filesystem::path& place) {
    auto office = must(weft::open_replica((place / "office").string(),
                                          {.name = "office", .listen = {"inproc:office"}}));
    auto gw1 = start_gateway(place / "gw1", "gw1", "site:1");
    auto gw2 = start_gateway(place / "gw2", "gw2", "site:2");
    std::optional gw3 = start_gateway(place / "gw3", "gw3", "site:3");

    std::puts("each gateway counts the pumps of its site");
    share(deliver(*gw1, "site:1", 10));
    share(deliver(*gw2, "site:2", 20));
    share(deliver(**gw3, "site:3", 30));
    show("office", *office, "site:2");
    show("gw1", *gw1, "site:2");

    std::puts("gw2 is cut off, and goes on");
    must(gw2->pause_peer("office"));
    weft::commit offline = deliver(*gw2, "site:2", 5);
    show("gw2", *gw2, "site:2");
    show("office", *office, "site:2");

    std::puts("its line is back");
    must(gw2->resume_peer("office"));
    share(offline);
    show("office", *office, "site:2");

    std::puts("gw3 breaks, and an empty one replaces it");
    gw3.reset();
    std::filesystem::remove_all(place / "gw3");
    gw3 = start_gateway(place / "gw3", "gw3", "site:3");
    show("gw3", **gw3, "site:3");

    std::puts("gw1 takes site:2 too, and moves a pump there in one change");
    must(gw1->hold("site:2"));
    must(gw1->wait_until_synced("site:2"));
    share(must(gw1->transact({"site:1", "site:2"}, [](weft::transaction& t) {
        (void)t.area("site:1").counter("pumps").decrement();
        (void)t.area("site:2").counter("pumps").increment();
    })));
    show("gw1", *gw1, "site:2");
    show("office", *office, "site:1");

    std::puts("gw1 releases site:2: it is erased there, and deleted nowhere");
    must(gw1->release("site:2"));
    show("gw1", *gw1, "site:2");
    show("office", *office, "site:2");
}

} // namespace

int main() {
    auto place =
        std::filesystem::temp_directory_path() / ("weft-sites-" + std::to_string(getpid()));
    run_sites(place);
    // A replica writes into its directory until it is destroyed.
    std::filesystem::remove_all(place);
}
