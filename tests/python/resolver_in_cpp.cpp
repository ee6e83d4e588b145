// For resolvers_test.py: prints the claims in a directory, as the resolver "nearest" of C++ decides them.
#include "find/collection.hpp"
#include "find/typed_rules.hpp"
#include "recovery/open_replica.hpp"

#include <algorithm>
#include <cstdio>

namespace {

struct bid {
    std::string robot;
    double metres = 0;
    static constexpr auto weft_fields =
        std::tuple(weft::field("robot", &bid::robot), weft::field("metres", &bid::metres));
};

// A tie gives a bid that nobody wrote.
std::optional<bid> nearest(std::span<const weft::written<bid>> all) {
    auto metres = [](const auto& one) { return one.content.metres; };
    const bid best = std::ranges::min(all, {}, metres).content;
    return std::ranges::count(all, best.metres, metres) > 1 ? bid{"tie", best.metres} : best;
}

} // namespace

int main(int count, char** words) try {
    if (count != 2) return 2;
    weft::replica_options options{.name = "a", .cluster = ""};
    options.resolvers = {weft::custom<bid>("nearest", nearest)};
    const auto opened = weft::open_replica(words[1], options).value();
    const std::vector<std::string> keys = opened->keys("task:").value();
    for (const std::string& key : keys)
        std::puts(weft::to_string(opened->map(key).get("claim").value().value()).c_str());
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
