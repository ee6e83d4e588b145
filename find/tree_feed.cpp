#include "find/tree_feed.hpp"

#include "base/unreadable_block.hpp"
#include "crdt/tree/outline_steps.hpp"
#include "find/shown_rows.hpp"
#include "replica/trees/tree_access.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace weft {

class tree_feed::state {
public:
    state(std::shared_ptr<tree_access> of, std::string_view root)
        : of_(std::move(of)), root_(root), touched_(of_->prefix(), {}) {}

    result<std::optional<tree_change>> next() {
        if (!round_) {
            if (auto begun = begin_round(); !begun) return fail(begun.error());
        }
        std::optional<tree_change> out = std::exchange(round_->ahead, make_next());
        if (round_->ahead) return out;
        if (out) out->is_last = true;
        seen_ = std::move(round_->now.nodes);
        round_.reset();
        return out;
    }

private:
    // The way from `seen_` to one later state.
    struct round {
        tree_state now;
        std::vector<std::string> touched = {};
        std::vector<outline_step> steps = {};
        std::size_t done = 0;                  // of `steps`, and then of `touched`
        std::optional<tree_change> ahead = {}; // made early, to know which one is the last
    };

    result<void> begin_round() {
        const auto open = of_->of().lock();
        if (!open) return fail(open.error());
        // A rollback would take back what it has given.
        if (touch_feed::is_inside_call(**open))
            return fail(errc::nested_transaction,
                        "the changes of a tree cannot be taken inside a transaction");
        auto now = of_->read(&touched_);
        if (!now) return fail(now.error());

        round_ = round{std::move(*now)};
        round_->touched = touched_ids(round_->now);
        round_->steps = steps_between(seen_, round_->now.nodes, root_, round_->touched);
        round_->ahead = make_next();
        return {};
    }

    std::optional<tree_change> make_next() {
        auto& [now, touched, steps, done, ahead] = round_.value();
        if (done < steps.size()) return change_of(steps[done++], now.records);
        std::optional<tree_change> out;
        while (!out && done < steps.size() + touched.size())
            out = if_changed(touched[done++ - steps.size()], now);
        return out;
    }

    [[nodiscard]] std::string key_of(std::string_view id) const {
        return id == root_ ? std::string() : of_->prefix() + std::string(id);
    }

    [[nodiscard]] std::vector<std::string> touched_ids(const tree_state& now) const {
        std::vector<std::string> out;
        if (now.touched.is_all()) {
            std::ranges::set_union(seen_.ids(), now.nodes.ids(), std::back_inserter(out));
            return out;
        }
        now.touched.for_each([&](std::string_view key, bool) {
            out.emplace_back(key.substr(of_->prefix().size()));
        });
        std::ranges::sort(out);
        out.erase(std::unique(out.begin(), out.end()), out.end());
        return out;
    }

    tree_change change_of(const outline_step& step, const frozen_state& records) {
        using kind = live_change::kind;
        const child_slot& to = step.to ? *step.to : step.from.value();
        const child_slot& from = step.from ? *step.from : to;
        const kind what = !step.to ? kind::removed : step.from ? kind::moved : kind::inserted;
        tree_change out{{what, key_of(step.id), to.index, from.index, false, {}},
                        key_of(to.parent),
                        key_of(from.parent)};
        if (what == kind::removed) {
            contents_.erase(step.id);
        } else {
            out.object = records.find_map(out.key);
            contents_[step.id] = content_digest(records, out.key);
        }
        return out;
    }

    std::optional<tree_change> if_changed(const std::string& id, const tree_state& now) {
        const auto known = contents_.find(id);
        if (known == contents_.end()) return std::nullopt;
        const std::string key = key_of(id);
        const state_digest content = content_digest(now.records, key);
        if (std::exchange(known->second, content) == content) return std::nullopt;
        const node_entry entry = now.nodes.entry_of(id).value();
        const std::size_t index = now.nodes.order().index_of(entry);
        const std::string parent = key_of(entry.parent());
        return tree_change{
            {live_change::kind::changed, key, index, index, false, now.records.find_map(key)},
            parent,
            parent};
    }

    std::shared_ptr<tree_access> of_;
    std::string_view root_;
    touch_feed touched_;
    outline seen_;
    std::optional<round> round_;
    std::unordered_map<std::string, state_digest> contents_; // of the nodes below the root, by id
};

tree_feed::tree_feed(std::shared_ptr<tree_access> of, bool of_trash)
    : state_(std::make_unique<state>(std::move(of), of_trash ? tree_trash : tree_top)) {}
tree_feed::tree_feed(tree_feed&& other) noexcept = default;
tree_feed& tree_feed::operator=(tree_feed&& other) noexcept = default;
tree_feed::~tree_feed() = default;

// A block that cannot be read closes the replica, so no later call can miss these differences.
result<std::optional<tree_change>> tree_feed::next() try {
    return state_->next();
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<std::vector<tree_change>> tree_feed::take() {
    std::vector<tree_change> out;
    while (out.empty() || !out.back().is_last) {
        auto one = next();
        if (!one) return fail(one.error());
        if (!*one) break;
        out.push_back(std::move(**one));
    }
    return out;
}

} // namespace weft
