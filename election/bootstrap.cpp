#include "election/bootstrap.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace weft {

bool is_in_progress(const consents& all, const consent& one) {
    auto initiator = all.find(one.to);
    return initiator != all.end() && initiator->second == one;
}

std::optional<consent> next_consent(const consents& all, const std::string& self,
                                    const std::vector<std::string>& members) {
    auto may_initiate = [&](const consent& one) {
        return std::find(members.begin(), members.end(), one.to) != members.end();
    };
    auto rank = [](const consent& one) { return std::tuple(!one.again, one.attempt, one.to); };
    std::optional<consent> first;
    for (const auto& [name, one] : all) {
        if (one.to != name || !may_initiate(one)) continue;
        if (!first || rank(one) < rank(*first)) first = one;
    }
    auto own = all.find(self);
    if (own == all.end() || own->second.to == self) return first;
    bool bound = is_in_progress(all, own->second) && may_initiate(own->second);
    bool leaves = first && first->again && !own->second.again;
    return bound && !leaves ? own->second : first;
}

consents without_lost(consents all, const std::set<std::string>& lost, bool about_to) {
    auto initiates_again = [](const auto& e) { return e.second.to == e.first && e.second.again; };
    bool replaced = about_to || std::any_of(all.begin(), all.end(), [&](const auto& e) {
                        return initiates_again(e) && !lost.contains(e.first);
                    });
    if (replaced)
        std::erase_if(all,
                      [&](const auto& e) { return initiates_again(e) && lost.contains(e.first); });
    return all;
}

std::vector<std::string> lacking(const consents& all, const std::string& initiator,
                                 const std::vector<std::string>& members) {
    std::vector<std::string> out;
    auto attempt = all.find(initiator);
    std::copy_if(
        members.begin(), members.end(), std::back_inserter(out), [&](const std::string& one) {
            auto stated = all.find(one);
            return attempt == all.end() || stated == all.end() || stated->second != attempt->second;
        });
    return out;
}

} // namespace weft
