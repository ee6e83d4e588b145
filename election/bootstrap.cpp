#include "election/bootstrap.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace weft {

bool is_under_way(const consents& all, const consent& one) {
    auto founder = all.find(one.to);
    return founder != all.end() && founder->second == one;
}

std::optional<consent> next_consent(const consents& all, const std::string& self,
                                    const std::vector<std::string>& members) {
    auto may_found = [&](const consent& one) {
        return std::find(members.begin(), members.end(), one.to) != members.end();
    };
    auto rank = [](const consent& one) { return std::tuple(!one.again, one.attempt, one.to); };
    std::optional<consent> first;
    for (const auto& [name, one] : all) {
        if (one.to != name || !may_found(one)) continue;
        if (!first || rank(one) < rank(*first)) first = one;
    }
    auto own = all.find(self);
    if (own == all.end() || own->second.to == self) return first;
    bool bound = is_under_way(all, own->second) && may_found(own->second);
    bool leaves = first && first->again && !own->second.again;
    return bound && !leaves ? own->second : first;
}

consents without_lost(consents all, const std::set<std::string>& lost, bool about_to) {
    auto begins_anew = [](const auto& e) { return e.second.to == e.first && e.second.again; };
    bool replaced = about_to || std::any_of(all.begin(), all.end(), [&](const auto& e) {
                        return begins_anew(e) && !lost.contains(e.first);
                    });
    if (replaced)
        std::erase_if(all, [&](const auto& e) { return begins_anew(e) && lost.contains(e.first); });
    return all;
}

std::vector<std::string> lacking(const consents& all, const std::string& founder,
                                 const std::vector<std::string>& members) {
    std::vector<std::string> out;
    auto attempt = all.find(founder);
    std::copy_if(
        members.begin(), members.end(), std::back_inserter(out), [&](const std::string& one) {
            auto given = all.find(one);
            return attempt == all.end() || given == all.end() || given->second != attempt->second;
        });
    return out;
}

} // namespace weft
