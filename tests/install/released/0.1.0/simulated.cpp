// A test that needs no disk, no network and no waiting: an application's own rule, tried on a simulated
// cluster whose machines lose power. The seed makes every run the same, so what fails once can be looked at
// again.
#include <cstdio>
#include <weft/simulator.hpp>

namespace {

// The application's own code: a visitor signs the book once.
bool sign(weft::replica& book, const std::string& who) {
    auto signed_before = book.set<std::string>("visitors").contains(who);
    if (!signed_before || *signed_before) return false;
    return book.set<std::string>("visitors").add(who).has_value();
}

} // namespace

int main() {
    int kept = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        weft::sim::simulation world({.seed = seed});
        weft::sim::host& hall = world.add({.name = "hall"});
        weft::sim::host& door = world.add({.name = "door", .join = {"sim:hall"}});
        if (!hall.start() || !door.start()) return 1;
        world.run_ms(1'000);

        if (!sign(*door, "Ada")) return 1;
        world.run_ms(static_cast<std::int64_t>(seed)); // the power fails sooner or later after that
        door.kill(true);
        if (!door.start()) return 1;
        world.run_ms(5'000);

        auto there = hall->set<std::string>("visitors").elements();
        auto here = door->set<std::string>("visitors").elements();
        if (!there || !here || *there != *here) {
            std::printf("seed %llu: the two books differ\n", static_cast<unsigned long long>(seed));
            return 1;
        }
        kept += there->size() == 1 ? 1 : 0;
    }
    std::printf("20 power cuts, two equal books after each; Ada is in %d of them\n", kept);
}
