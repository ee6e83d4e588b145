#include "replica/step/followers.hpp"

#include "base/limits.hpp"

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
    return all_.size() - static_cast<std::size_t>(std::ranges::count_if(all_, &follower::is_left));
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

void followers::note_all() {
    for (follower& one : all_) {
        one.has_news = !one.keys;
        if (one.keys) one.keys->add_all();
    }
}

bool followers::has_news() const { return std::ranges::any_of(all_, &follower::has_news); }

void followers::tick(step_context& step, bool awaits_state) {
    if (std::exchange(awaited_state_, awaits_state) != awaits_state) note_all();
    std::erase_if(all_, std::mem_fn(&follower::is_left));
    if (step.now < due()) return;
    next_wake_ = step.now.after_ms(limits::follower_pause_ms);
    for (follower& one : all_) {
        if (std::exchange(one.has_news, false))
            step.ask(answer{[wake = one.wake](const result<void>&) { wake(); }, {}});
    }
}

} // namespace weft
