#pragma once
#include "base/env.hpp"
#include "transport/limits.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>

namespace weft {

// The members that have answered on a LAN, and which of them to dial next. No I/O.
class found_members {
public:
    struct member {
        std::string interface; // where it was heard
        std::string url;
        instant heard;
        std::optional<instant> dialed = {};
    };

    // Notes an answer. Beyond limits::lan_members_max, the member that has been silent longest is forgotten.
    member& hear(const std::string& label, const std::string& interface, std::string url,
                 instant now) {
        if (all_.size() >= limits::lan_members_max && !all_.contains(label))
            all_.erase(
                std::ranges::min_element(all_, {}, [](const auto& e) { return e.second.heard; }));
        member& one = all_[label];
        one.interface = interface;
        one.url = std::move(url);
        one.heard = now;
        return one;
    }

    // Of the members that have answered lately, the one that was dialed longest ago; null if there is none.
    // Members that were never dialed come first, in the order of their answers, which is random. An empty
    // `interface` means any.
    [[nodiscard]] member* next(const std::string& interface, instant now) {
        member* out = nullptr;
        for (auto& [label, one] : all_) {
            if (now.ms_since(one.heard) > limits::lan_answer_life_ms) continue;
            if (!interface.empty() && one.interface != interface) continue;
            if (out == nullptr ||
                std::pair(one.dialed, one.heard) < std::pair(out->dialed, out->heard))
                out = &one;
        }
        return out;
    }

    // After this machine's network has changed, earlier answers and dials say nothing.
    void clear() { all_.clear(); }

private:
    std::map<std::string, member> all_; // by the label of their instance
};

} // namespace weft
