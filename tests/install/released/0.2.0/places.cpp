// A struct of yours as a map: one line per member says which field it is. Every member is a register of its
// own, so two people who edit two members of one place at the same time both keep their edit. What fails is
// thrown: `value()` of any result does that, with weft's text.
#include <cstdio>
#include <exception>
#include <filesystem>
#include <unistd.h>
#include <weft/weft.hpp>

struct place {
    std::string name;
    std::string country;
    std::int64_t population = 0;
    double lat = 0;
    double lon = 0;
};

template <>
struct weft::fields<place> {
    static constexpr auto list =
        std::tuple(weft::field("name", &place::name), weft::field("country", &place::country),
                   weft::field("population", &place::population), weft::field("lat", &place::lat),
                   weft::field("lon", &place::lon));
};

namespace {

void print(const char* who, const place& p) {
    std::printf("%s: %s (%s), %lld people\n", who, p.name.c_str(), p.country.c_str(),
                static_cast<long long>(p.population));
}

void edit_apart(const std::filesystem::path& base) {
    std::string socket = "unix:" + (base / "a.sock").string();
    auto a = weft::open_replica((base / "a").string(), {.name = "a", .listen = {socket}}).value();
    auto b = weft::open_replica((base / "b").string(), {.name = "b", .peers = {socket}}).value();
    auto reached_both = [](const weft::commit& change) {
        change.wait(weft::ack_level::replicated(2)).value();
    };

    // B knows A as a configured peer, so B's changes can be waited for on both.
    auto entered = b->transact([](weft::transaction& t) {
        return t.map("place:2950159").put(place{"Berlin", "DE", 3'426'354, 52.52437, 13.41053});
    });
    reached_both(entered.value());
    print("a", *a->map("place:2950159").get<place>().value());

    // Apart, one renames it and the other counts again.
    b->pause_peer(socket).value();
    (void)a->map("place:2950159").put("name", "Berlin an der Spree");
    auto counted = b->transact([](weft::transaction& t) {
        auto here = t.map("place:2950159");
        place now = *here.get<place>().value();
        now.population = 3'685'265;
        return here.put(now); // writes only the member that differs
    });
    b->resume_peer(socket).value();
    reached_both(counted.value());
    print("a", *a->map("place:2950159").get<place>().value());
}

} // namespace

int main() try {
    auto base =
        std::filesystem::temp_directory_path() / ("weft-places-" + std::to_string(getpid()));
    edit_apart(base);
    // A replica writes into its directory until it is destroyed.
    std::filesystem::remove_all(base);
} catch (const std::exception& failure) {
    std::fprintf(stderr, "%s\n", failure.what());
    return 1;
}
