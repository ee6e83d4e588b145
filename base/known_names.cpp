#include "base/known_names.hpp"

#include "base/whole_characters.hpp"

#include <algorithm>
#include <vector>

namespace weft {
namespace {

// A comparison takes the product of both lengths, and a message need not repeat more.
constexpr std::size_t name_bytes_compared = 200;

// Characters to insert, remove, replace, or exchange with their neighbour (optimal string alignment).
std::size_t mistakes(std::string_view typed, std::string_view meant) {
    std::vector<std::vector<std::size_t>> cost(typed.size() + 1,
                                               std::vector<std::size_t>(meant.size() + 1));
    for (std::size_t i = 0; i <= typed.size(); ++i) {
        for (std::size_t j = 0; j <= meant.size(); ++j) {
            if (i == 0 || j == 0) {
                cost[i][j] = i + j;
                continue;
            }
            std::size_t replaced = cost[i - 1][j - 1] + (typed[i - 1] == meant[j - 1] ? 0 : 1);
            cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, replaced});
            bool exchanged =
                i > 1 && j > 1 && typed[i - 1] == meant[j - 2] && typed[i - 2] == meant[j - 1];
            if (exchanged) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
        }
    }
    return cost[typed.size()][meant.size()];
}

} // namespace

std::string_view nearest(std::string_view typed, const std::vector<std::string_view>& known) {
    std::string_view out;
    std::size_t fewest = std::max<std::size_t>(typed.size() / 3, 1) + 1;
    for (std::string_view name : known) {
        if (typed.size() >= name.size() + fewest || name.size() > name_bytes_compared) continue;
        std::size_t count = mistakes(typed, name);
        if (count >= fewest) continue;
        fewest = count;
        out = name;
    }
    return out;
}

std::string unknown_name(std::string_view what, std::string_view typed,
                         const std::vector<std::string_view>& known) {
    std::string out = "no " + std::string(what) + " '" +
                      std::string(whole_characters(typed, name_bytes_compared)) + "'; ";
    if (known.empty()) return out + "there are none";
    std::string_view meant = nearest(typed, known);
    out += meant.empty() ? "there are: " : "did you mean '" + std::string(meant) + "'? There are: ";
    for (const std::string_view& name : known)
        out += std::string(&name == &known.front() ? "" : ", ") + std::string(name);
    return out;
}

} // namespace weft
