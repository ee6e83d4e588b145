#pragma once
#include "crdt/sequence/item_id.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// The plainest thing that does what YATA says: one entry an item, and a search for everything.
class plain_sequence {
public:
    struct item {
        item_id id, after, before;
        std::string character;
        bool deleted = false;
    };

    void insert(item fresh) {
        std::size_t left = fresh.after == no_item ? 0 : place_of(fresh.after) + 1;
        std::size_t right = fresh.before == no_item ? all.size() : place_of(fresh.before);
        std::size_t at = left;
        std::set<item_id> passed;
        std::set<item_id> rivals;
        for (std::size_t i = left; i < right; ++i) {
            const item& other = all[i];
            passed.insert(other.id);
            rivals.insert(other.id);
            if (other.after == fresh.after) {
                if (other.id.author < fresh.id.author) {
                    at = i + 1;
                    rivals.clear();
                } else if (other.before == fresh.before) {
                    break;
                }
            } else if (passed.contains(other.after)) {
                if (!rivals.contains(other.after)) {
                    at = i + 1;
                    rivals.clear();
                }
            } else {
                break;
            }
        }
        last_places_.emplace(fresh.id, at);
        all.insert(all.begin() + static_cast<std::ptrdiff_t>(at), std::move(fresh));
    }
    [[nodiscard]] std::size_t place_of(item_id id) const {
        auto known = last_places_.find(id);
        if (known == last_places_.end()) return all.size();
        while (all[known->second].id != id) ++known->second;
        return known->second;
    }
    [[nodiscard]] bool has(item_id id) const { return id == no_item || place_of(id) < all.size(); }
    void erase(item_id id) {
        if (has(id)) all[place_of(id)].deleted = true;
    }
    [[nodiscard]] std::string text() const {
        std::string out;
        for (const item& i : all) out += i.deleted ? "" : i.character;
        return out;
    }

    std::vector<item> all;

private:
    // Where each search begins: items move only towards the end.
    mutable std::map<item_id, std::size_t> last_places_;
};

} // namespace weft
