#pragma once
#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

namespace weft {

// Finds the readers of a key, among those of single keys and those of prefixes.
//
//   cost   one look-up for the key, and one for each length of prefix that is in use
template <class Reader>
class key_index {
public:
    void add(const std::string& text, bool is_prefix, Reader who) {
        (is_prefix ? prefixes_ : keys_).emplace(text, who);
        if (is_prefix) ++lengths_[text.size()];
    }
    // It must be there.
    void remove(const std::string& text, bool is_prefix, Reader who) {
        table& from = is_prefix ? prefixes_ : keys_;
        const auto [first, end] = from.equal_range(text);
        from.erase(std::find_if(first, end, [&](const auto& one) { return one.second == who; }));
        if (is_prefix && --lengths_[text.size()] == 0) lengths_.erase(text.size());
    }
    template <class Visit>
    void for_each(std::string_view key, Visit visit) const {
        auto visit_in = [&](const table& all, std::string_view text) {
            for (auto [at, end] = all.equal_range(text); at != end; ++at) visit(at->second);
        };
        if (!keys_.empty()) visit_in(keys_, key);
        for (auto at = lengths_.begin(); at != lengths_.end() && at->first <= key.size(); ++at)
            visit_in(prefixes_, key.substr(0, at->first));
    }

private:
    struct text_hash : std::hash<std::string_view> {
        using is_transparent = void;
    };
    using table = std::unordered_multimap<std::string, Reader, text_hash, std::equal_to<>>;

    table keys_;
    table prefixes_;
    std::map<std::size_t, std::size_t> lengths_; // how many prefixes have each
};

} // namespace weft
