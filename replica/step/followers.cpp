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

void followers::add(subscription_id id, std::string prefix, std::function<void()> wake) {
    all_.push_back({std::move(prefix), id, std::move(wake), true});
}

void followers::remove(subscription_id id) {
    std::erase_if(all_, [id](const follower& one) { return one.wake && one.id == id; });
}

std::shared_ptr<touched_keys> followers::collect(std::string prefix,
                                                 std::vector<std::string> fields) {
    std::erase_if(all_, std::mem_fn(&follower::is_left));
    auto keys = std::make_shared<touched_keys>();
    keys->add_all();
    all_.push_back({.prefix = std::move(prefix), .fields = std::move(fields), .keys = keys});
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
    for (follower& one : all_) {
        if (!key.starts_with(one.prefix) || is_reserved(key)) continue;
        if (!one.keys) {
            one.has_news = true;
            continue;
        }
        auto is_it = [field](const std::string& name) { return same_name(name, field); };
        one.keys->add(key, field.empty() || std::ranges::any_of(one.fields, is_it));
    }
}

void followers::note_roll_back(const undo_log& writes) {
    for (const undo_step& one : writes.steps) note(writes.name(one.path_at), {});
}

void followers::note_all() {
    for (follower& one : all_) {
        one.has_news = !one.keys;
        if (one.keys) one.keys->add_all();
    }
}

bool followers::has_news() const { return std::ranges::any_of(all_, &follower::has_news); }

void followers::tick(step_context& step, bool awaits_state) {
    if (std::exchange(awaited_state_, awaits_state) != awaits_state) note_all();
    watched_.tick();
    if (!outlines_.empty()) drop_unused_outlines(step.now);
    std::erase_if(all_, std::mem_fn(&follower::is_left));
    if (step.now < next_wake_ || !has_news()) return;
    next_wake_ = step.now.after_ms(limits::follower_pause_ms);
    for (follower& one : all_) {
        if (std::exchange(one.has_news, false))
            step.ask(answer{[wake = one.wake](const result<void>&) { wake(); }, {}});
    }
}

} // namespace weft
