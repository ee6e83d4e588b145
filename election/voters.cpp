#include "election/voters.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace weft {
namespace {

// The largest odd group in which each region is a minority; empty if there is none. Earlier members are
// preferred.
std::vector<std::string> balanced_group(const std::vector<eligible_member>& all) {
    std::set<std::string> named;
    for (const eligible_member& one : all) named.insert(one.region);
    named.erase(""); // such a member may be anywhere
    if (named.size() < 3) return {};
    for (std::size_t size = limits::voters_max; size >= 3; size -= 2) {
        std::map<std::string, std::size_t> seats;
        std::vector<std::string> out;
        for (const eligible_member& one : all) {
            if (seats[one.region]++ < size / 2) out.push_back(one.name);
            if (out.size() == size) return out;
        }
    }
    return {};
}

} // namespace

std::vector<std::string> choose_voters(std::vector<eligible_member> all) {
    std::sort(all.begin(), all.end(), [](const eligible_member& x, const eligible_member& y) {
        return std::tie(y.votes, y.priority, x.name) < std::tie(x.votes, x.priority, y.name);
    });
    // Round-robin over the regions: the first member of every region comes before all second ones.
    std::map<std::string, std::size_t> seen;
    std::vector<std::pair<std::size_t, const eligible_member*>> by_round;
    for (const eligible_member& one : all) {
        std::size_t round = seen[one.region]++;
        by_round.emplace_back(one.votes ? 0 : round + 1, &one);
    }
    std::stable_sort(by_round.begin(), by_round.end(),
                     [](const auto& x, const auto& y) { return x.first < y.first; });
    std::vector<std::string> out;
    for (const auto& [round, one] : by_round) {
        if (out.size() < limits::voters_max) out.push_back(one->name);
    }
    return out;
}

std::vector<std::string> spread_voters(std::vector<eligible_member> all,
                                       const std::vector<voter>& now, const std::string& leader,
                                       const std::vector<voter>& here) {
    auto votes = [&](const std::string& name) {
        return std::ranges::count(now, name, &voter::member) > 0;
    };
    auto is_here = [&](const std::string& name) {
        return name == leader || std::ranges::count(here, name, &voter::member) > 0;
    };
    auto rank = [&](const eligible_member& one) {
        bool waits = !votes(one.name) && is_here(one.name);
        return std::tuple(one.name == leader, votes(one.name), waits, one.priority);
    };
    std::ranges::sort(all, [&](const eligible_member& x, const eligible_member& y) {
        return rank(x) != rank(y) ? rank(x) > rank(y) : x.name < y.name;
    });
    std::vector<std::string> out = balanced_group(all);
    if (out.empty()) return choose_voters(std::move(all));

    std::vector<std::string> surplus;
    std::vector<std::string> spare;
    for (const eligible_member& one : all) {
        if (std::ranges::count(out, one.name) == 0)
            (votes(one.name) ? surplus : spare).push_back(one.name);
    }
    // A member learns that it is to vote only once it has a seat in this list.
    auto seated = [&] {
        std::vector<std::string> names = out;
        names.resize(std::min(names.size(), limits::voters_max - surplus.size()));
        names.insert(names.end(), surplus.begin(), surplus.end());
        return names;
    };
    if (!surplus.empty()) {
        std::vector<std::string> others = seated();
        others.pop_back();
        if (std::ranges::all_of(others, is_here)) surplus.pop_back();
    }
    out = seated();
    // Others stand in for a member that does not come.
    if (!std::ranges::all_of(out, [&](const auto& name) { return votes(name) || is_here(name); })) {
        spare.resize(std::min(spare.size(), limits::voters_max - out.size()));
        out.insert(out.end(), spare.begin(), spare.end());
    }
    return out;
}

std::optional<std::vector<voter>> next_voters(const std::vector<voter>& now, voter_id self,
                                              const std::vector<std::string>& wanted,
                                              const std::vector<voter>& here) {
    auto without = [&](const voter& gone) {
        std::vector<voter> out = now;
        std::erase(out, gone);
        return out;
    };
    auto is_wanted = [&](const voter& one) {
        return std::find(wanted.begin(), wanted.end(), one.member) != wanted.end();
    };
    for (const voter& one : now) {
        bool other_file = std::any_of(here.begin(), here.end(), [&](const voter& v) {
            return v.member == one.member && v.id != one.id;
        });
        if (one.id != self && (!is_wanted(one) || other_file)) return without(one);
    }
    std::vector<voter> fresh;
    for (const std::string& name : wanted) {
        auto found = std::find_if(here.begin(), here.end(),
                                  [&](const voter& v) { return v.member == name; });
        if (found != here.end() && std::find(now.begin(), now.end(), *found) == now.end())
            fresh.push_back(*found);
    }
    bool odd = now.size() % 2 == 1;
    if (fresh.size() > (odd ? 1U : 0U) && now.size() + (odd ? 2 : 1) <= limits::voters_max) {
        std::vector<voter> out = now;
        out.push_back(fresh.front());
        std::sort(out.begin(), out.end());
        return out;
    }
    if (odd) return std::nullopt;
    // The voter that is wanted least goes. It must be here: one that is away may hold what the others lack.
    for (auto name = wanted.rbegin(); name != wanted.rend(); ++name) {
        for (const voter& one : now) {
            bool is_here = std::find(here.begin(), here.end(), one) != here.end();
            if (one.member == *name && one.id != self && is_here) return without(one);
        }
    }
    return std::nullopt;
}

} // namespace weft
