#include "crdt/tree/outline.hpp"

#include "crdt/tree/link_cut_forest.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace weft {
namespace {

node_place place_at(const value& stored, std::size_t skipped) {
    std::vector<node_place> places = decode_places(stored);
    return skipped < places.size() ? std::move(places[skipped]) : node_place();
}

} // namespace

// Finds the nodes that yield. Cycles share no nodes, and a cycle alone decides which of its nodes yields, so
// the order in which they are broken does not matter.
class outline::cycle_breaker {
public:
    struct walked {
        std::string_view id;
        const node* stored;
        std::uint8_t skipped = 0;
    };

    explicit cycle_breaker(const outline& of) : of_(of) {}

    // Each cycle of the outline has one of `suspects`. Gives these and their ancestors.
    std::vector<walked> run(const std::vector<std::string>& suspects) && {
        for (const std::string& id : suspects) (void)vertex_of(id);
        for (vertex next = 0; next < walked_.size(); ++next) hang(next); // which adds further ones
        return std::move(walked_);
    }

private:
    using vertex = link_cut_forest::vertex;

    std::optional<vertex> vertex_of(std::string_view id) {
        const auto* found = of_.nodes_.find_entry(child_ref{id, {}});
        if (found == nullptr) return std::nullopt;
        const auto [known, is_new] = vertices_.try_emplace(&found->value);
        if (is_new) {
            known->second = forest_.add();
            walked_.push_back({found->key.name(), &found->value});
        }
        return known->second;
    }

    // Links a root to its parent. If that closes a cycle, the node that yields is linked next.
    void hang(vertex root) {
        for (;;) {
            const walked one = walked_[root];
            const node_place place =
                one.skipped == 0
                    ? node_place{std::string(one.stored->parent()), {}, one.stored->rank}
                    : place_at(one.stored->stored, one.skipped);
            const auto parent = vertex_of(place.parent);
            if (!parent) return;
            forest_.set_weight(root, {place.rank, std::string(one.id)});
            if (forest_.root_of(*parent) != root) return forest_.link(root, *parent);
            const vertex loser = forest_.heaviest_above(*parent);
            if (loser != root) {
                forest_.cut(loser);
                forest_.link(root, *parent);
            }
            ++walked_[loser].skipped;
            root = loser;
        }
    }

    const outline& of_;
    link_cut_forest forest_;
    std::vector<walked> walked_; // by vertex
    std::unordered_map<const node*, vertex> vertices_;
};

void outline::erase(std::string_view id) {
    order_.erase(node_entry(find(id)->entry.name()));
    nodes_.erase(child_ref{id, {}});
}

void outline::stand(std::string_view id, value stored, std::uint8_t skipped) {
    node_place place = place_at(stored, skipped);
    const std::string entry =
        node_entry::text_of(place.parent, {std::string(id), std::move(place.position)});
    node fresh{std::move(stored), place.rank, child_key({entry, {}}), skipped};
    if (node* old = nodes_.find(child_ref{id, {}})) {
        order_.erase(node_entry(old->entry.name()));
        *old = std::move(fresh);
    } else {
        (void)nodes_.find_or_insert(child_ref{id, {}}, [&] { return std::move(fresh); });
    }
    order_.insert(node_entry(entry));
}

void outline::update(std::span<const stored_node> changed) {
    std::vector<std::string> suspects;
    const std::size_t size_before = size();
    for (const stored_node& one : changed) {
        const node* old = find(one.id);
        if (old == nullptr ? !one.places : old->stored == one.places) continue;
        one.places ? stand(one.id, *one.places, 0) : erase(one.id);
        suspects.push_back(one.id);
    }
    if (suspects.empty()) return;

    if (suspects.size() == 1 && size() > size_before && yielded_.empty() &&
        !order_.has_children(suspects[0])) {
        newest_leaf_ = {suspects[0], std::string(root_of(suspects[0]))};
        return;
    }
    newest_leaf_.reset();
    // The cycle of a yielded node may be open now.
    for (std::string& id : std::exchange(yielded_, {})) {
        if (const node* one = find(id)) stand(id, one->stored, 0);
        suspects.push_back(std::move(id));
    }
    if (suspects.size() > 1 || is_in_cycle(suspects[0])) break_cycles(suspects);
}

// No cycle without that node may exist.
bool outline::is_in_cycle(std::string_view id) const {
    return contains(id) && order_.has_children(id) && !highest_rank_above(find(id)->parent(), id);
}

void outline::break_cycles(const std::vector<std::string>& suspects) {
    std::vector<std::pair<std::string, std::uint8_t>> losers;
    for (const auto& one : cycle_breaker(*this).run(suspects)) {
        if (one.skipped > 0) losers.emplace_back(one.id, one.skipped);
    }
    std::ranges::sort(losers);
    for (auto& [id, skipped] : losers) {
        stand(id, find(id)->stored, skipped);
        yielded_.push_back(std::move(id));
    }
}

std::optional<node_entry> outline::entry_of(std::string_view id) const {
    const node* one = find(id);
    return one == nullptr ? std::nullopt : std::optional(node_entry(one->entry.name()));
}

std::vector<node_place> outline::places_of(std::string_view id) const {
    const node* one = find(id);
    WEFT_CHECK(one != nullptr);
    std::vector<node_place> out = decode_places(one->stored);
    out.erase(out.begin(), out.begin() + one->skipped);
    return out;
}

node_place outline::place_of(std::string_view id) const {
    const node* one = find(id);
    WEFT_CHECK(one != nullptr);
    const node_entry entry(one->entry.name());
    return {std::string(entry.parent()), entry.child().position, one->rank};
}

std::string_view outline::root_of(std::string_view start) const {
    for (const node* one = find(start); one != nullptr; one = find(start)) {
        if (newest_leaf_ && start == newest_leaf_->id) return newest_leaf_->root;
        start = one->parent();
    }
    return start;
}

std::optional<std::int64_t> outline::highest_rank_above(std::string_view start,
                                                        std::string_view barred) const {
    for (std::int64_t highest = 0; start != barred;) {
        const node* one = find(start);
        if (one == nullptr) return highest;
        highest = std::max(highest, one->rank);
        start = one->parent();
    }
    return std::nullopt;
}

std::vector<std::string> outline::ids() const {
    std::vector<std::string> out;
    out.reserve(size());
    for (const auto& one : nodes_) out.emplace_back(one.key.name());
    return out;
}

std::vector<std::string> outline::orphans() const {
    std::vector<std::string> out;
    order_.for_each_parent([&](std::string_view parent) {
        if (parent == tree_top || parent == tree_trash || contains(parent)) return;
        for (const node_entry child : order_.entries_below(parent)) out.emplace_back(child.id());
    });
    std::ranges::sort(out);
    return out;
}

bool outline::operator==(const outline& other) const {
    return yielded_ == other.yielded_ &&
           std::equal(nodes_.begin(), nodes_.end(), other.nodes_.begin(), other.nodes_.end(),
                      [](const auto& a, const auto& b) { return a.value.entry == b.value.entry; });
}

void outline::check_invariants() const {
    WEFT_CHECK(order_.size() == size() && std::ranges::is_sorted(yielded_));
    // A node of a cycle would not be reached from a parent that is no node.
    std::vector<std::string_view> reached;
    order_.for_each_parent([&](std::string_view parent) {
        if (!contains(parent)) reached.push_back(parent);
    });
    const std::size_t roots = reached.size();
    for (std::size_t next = 0; next < reached.size(); ++next) {
        for (const node_entry child : order_.entries_below(reached[next])) {
            WEFT_CHECK(entry_of(child.id()) == child);
            const node& one = *find(child.id());
            WEFT_CHECK(place_of(child.id()) == place_at(one.stored, one.skipped));
            WEFT_CHECK((one.skipped > 0) ==
                       std::ranges::binary_search(yielded_, child.id(), std::less<>()));
            reached.push_back(child.id());
        }
    }
    WEFT_CHECK(reached.size() - roots == size());
    if (newest_leaf_) WEFT_CHECK(root_of(find(newest_leaf_->id)->parent()) == newest_leaf_->root);
}

} // namespace weft
