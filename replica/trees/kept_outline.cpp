#include "replica/trees/kept_outline.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/trees/stored_places.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace weft {

result<std::shared_ptr<kept_outline>> kept_outline::of(core& locked, const std::string& prefix) {
    followers& all = locked.basics.subscribers.following();
    if (auto known = all.find_outline(prefix)) return known;
    auto touched = locked.basics.subscribers.collect(prefix, {std::string(place_field)});
    if (!touched) return fail(touched.error());
    auto fresh =
        std::make_shared<kept_outline>(prefix, std::move(*touched), locked.basics.options.memory);
    all.keep_outline(prefix, fresh);
    return fresh;
}

result<std::vector<std::string>> known_children(core& locked, std::string_view key) {
    std::vector<std::string> out;
    for (const auto& tree : locked.basics.subscribers.following().outlines_with(key)) {
        const auto now = tree->now(locked);
        if (!now && now.error().code == errc::not_here_yet) continue;
        if (!now) return fail(now.error());
        for (const node_entry child :
             (*now)->order().entries_below(key.substr(tree->prefix().size())))
            out.push_back(tree->prefix() + std::string(child.id()));
    }
    std::ranges::sort(out);
    return out;
}

void kept_outline::take_touched(core& locked) {
    (void)locked.state(); // pending writes touch their keys when they are applied
    ++takes_;
    const touched_keys keys = std::exchange(*touched_, {});
    if (keys.is_all()) due_ = {};
    if (due_.is_all) return;
    keys.for_each([this](std::string_view key, bool matters) {
        const std::string_view id = key.substr(prefix_.size());
        if (matters && (due_.ids.empty() || due_.ids.back() != id)) due_.ids.emplace_back(id);
    });
}

result<void> kept_outline::read(const state_view& state, const backlog& due, outline& into) const {
    if (!due.is_all) return read_nodes(state, prefix_, due.ids, into);
    auto whole = read_outline(state, prefix_, {.budget = budget_.get()});
    if (!whole) return fail(whole.error());
    into = std::move(*whole);
    return {};
}

result<const outline*> kept_outline::now(core& locked) {
    if (locked.data.initial_sync.awaits()) {
        return fail(errc::not_here_yet, "the tree of '" + prefix_ + "' is not known yet: " +
                                            why_awaited(locked.basics.options));
    }
    take_touched(locked);
    if (auto done = read(locked.view(), due_, current_); !done) return fail(done.error());
    due_ = {.is_all = false};
    if (auto fits = check_tree_size(prefix_, current_.size()); !fits) return fail(fits.error());
    return &current_;
}

bool kept_outline::is_far_behind(core& locked) {
    take_touched(locked);
    return due_.is_all || due_.ids.size() > limits::keys_indexed_at_once;
}

result<void> kept_outline::read_ahead(replica& of) {
    const std::lock_guard alone(reading_ahead_);
    std::optional<frozen_state> state;
    backlog due;
    outline fresh;
    std::uint64_t takes = 0;
    auto done = driver_of(of).with_open_core([&](core& c) -> result<void> {
        if (!is_far_behind(c)) return {};
        auto frozen = of.freeze();
        if (!frozen) return fail(frozen.error());
        state = *frozen;
        due = due_;
        fresh = current_;
        takes = takes_;
        return {};
    });
    if (!done || !state) return done;
    if (done = read(state->view(), due, fresh); !done) return done;
    return driver_of(of).with_open_core([&](core&) -> result<void> {
        if (takes != takes_) return {}; // a transaction could not wait, and has read it all itself
        std::swap(current_, fresh);     // the old one is freed outside the lock
        due_ = {.is_all = false};
        return {};
    });
}

} // namespace weft
