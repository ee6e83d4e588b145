#include "replica/step/followers.hpp"

#include "base/limits.hpp"
#include "replica/state/undo_log.hpp"

#include <algorithm>
#include <array>

namespace weft {

void touched_keys::add(std::string_view key, bool matters) {
    if (all_) return;
    if (records_.size() > limits::touched_keys_bytes_max) return add_all();
    const std::array head{static_cast<char>(key.size() >> 8U), static_cast<char>(key.size()),
                          static_cast<char>(matters)};
    records_.append(head.data(), head.size()).append(key);
}

void touched_keys::add_all() {
    all_ = true;
    std::string().swap(records_);
}

void touched_keys::for_each(
    const std::function<void(std::string_view key, bool matters)>& visit) const {
    for (std::string_view rest = records_; !rest.empty();) {
        std::size_t size = std::size_t{static_cast<unsigned char>(rest[0])} << 8U |
                           static_cast<unsigned char>(rest[1]);
        visit(rest.substr(3, size), rest[2] != 0);
        rest.remove_prefix(3 + size);
    }
}

void followers::add(follower fresh) {
    follower& added = all_.emplace_back(std::move(fresh));
    by_prefix_.add(added.prefix, true, &added);
    if (!added.keys) note_news(added);
}

void followers::add(subscription_id id, std::string prefix, std::function<void()> wake) {
    add({std::move(prefix), id, std::move(wake)});
}

void followers::note_news(follower& of) {
    if (!std::exchange(of.has_news, true)) with_news_.push_back(&of);
}

void followers::drop(std::list<follower>::iterator gone) {
    by_prefix_.remove(gone->prefix, true, &*gone);
    std::erase(with_news_, &*gone);
    all_.erase(gone);
}

void followers::remove(subscription_id id) {
    const auto found =
        std::ranges::find_if(all_, [id](const follower& one) { return one.wake && one.id == id; });
    if (found != all_.end()) drop(found);
}

// Those that stay go to the end, so that each has its turn.
void followers::drop_left(std::size_t looks_max) {
    for (std::size_t left = std::min(looks_max, all_.size()); left > 0; --left)
        all_.front().is_left() ? drop(all_.begin()) : all_.splice(all_.end(), all_, all_.begin());
}

std::shared_ptr<touched_keys> followers::collect(std::string prefix,
                                                 std::vector<std::string> fields) {
    drop_left(SIZE_MAX);
    auto keys = std::make_shared<touched_keys>();
    keys->add_all();
    add({.prefix = std::move(prefix), .fields = std::move(fields), .keys = keys});
    return keys;
}

std::size_t followers::size() const {
    return all_.size() -
           static_cast<std::size_t>(std::ranges::count_if(all_, &follower::is_left) +
                                    std::ranges::count_if(outlines_, &shared_outline::is_unused));
}

void followers::keep_outline(std::string prefix, std::shared_ptr<kept_outline> tree) {
    auto unused =
        static_cast<std::size_t>(std::ranges::count_if(outlines_, &shared_outline::is_unused));
    std::erase_if(outlines_, [&](const shared_outline& one) {
        return one.is_unused() && unused-- >= limits::unused_outlines_max;
    });
    outlines_.push_back({std::move(prefix), std::move(tree)});
}

std::shared_ptr<kept_outline> followers::find_outline(std::string_view prefix) {
    const auto found = std::ranges::find(outlines_, prefix, &shared_outline::prefix);
    if (found == outlines_.end()) return nullptr;
    found->dropped_at = instant::never();
    return found->tree;
}

std::vector<std::shared_ptr<kept_outline>> followers::outlines_with(std::string_view key) const {
    std::vector<std::shared_ptr<kept_outline>> out;
    for (const shared_outline& one : outlines_) {
        if (key.starts_with(one.prefix)) out.push_back(one.tree);
    }
    return out;
}

void followers::drop_unused_outlines(instant now) {
    std::erase_if(outlines_, [now](const shared_outline& one) { return one.dropped_at <= now; });
    next_drop_ = instant::never();
    for (shared_outline& one : outlines_) {
        if (one.is_unused())
            one.dropped_at = std::min(one.dropped_at, now.after_ms(limits::unused_outline_ms));
        next_drop_ = std::min(next_drop_, one.dropped_at);
    }
}

void followers::note(std::string_view key, std::string_view field) {
    if (is_reserved(key)) return;
    by_prefix_.for_each(key, [&](follower* one) {
        if (!one->keys) return note_news(*one);
        auto is_it = [field](const std::string& name) { return same_name(name, field); };
        one->keys->add(key, field.empty() || std::ranges::any_of(one->fields, is_it));
    });
}

void followers::note_roll_back(const undo_log& writes) {
    for (const undo_step& one : writes.steps) note(writes.name(one.path_at), {});
}

void followers::note_all() {
    for (follower& one : all_) one.keys ? one.keys->add_all() : note_news(one);
}

void followers::tick(step_context& step, bool awaits_state) {
    if (std::exchange(awaited_state_, awaits_state) != awaits_state) note_all();
    watched_.tick();
    if (!outlines_.empty()) drop_unused_outlines(step.now);
    constexpr std::size_t looks_in_a_step = 8;
    drop_left(looks_in_a_step);
    if (step.now < next_wake_ || !has_news()) return;
    next_wake_ = step.now.after_ms(limits::follower_pause_ms);
    std::ranges::sort(with_news_, {}, &follower::id);
    for (follower* one : std::exchange(with_news_, {})) {
        one->has_news = false;
        step.ask(answer{[wake = one->wake](const result<void>&) { wake(); }, {}});
    }
}

} // namespace weft
