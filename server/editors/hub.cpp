#include "server/editors/hub.hpp"

#include "replica/types/engine_options.hpp"

#include <utility>

namespace weft {

result<grant> editor_hub::grant_of(const std::string& token_hash) const {
    auto known = node.check_access_token(token_hash);
    if (!known) return fail(known.error());
    return grant{known->role, known->prefix};
}

result<std::shared_ptr<editor_room>> editor_hub::room(const std::string& area,
                                                      const std::string& key) {
    if (auto known = rooms_.find({area, key}); known != rooms_.end()) {
        if (auto open = known->second.lock()) return open;
    }
    auto opened = node.open_area(area);
    if (!opened) return fail(opened.error());
    if (auto here = check_state(**opened); !here) return fail(here.error());
    auto made = std::make_shared<editor_room>(*this, std::move(*opened), key);
    if (auto read = made->open(); !read) return fail(read.error());
    rooms_[{area, key}] = made;
    return made;
}

result<void> editor_hub::check_state(const replica& area) {
    if (!area.area_name().empty()) return area.check_synced();
    had_common_state_ = had_common_state_ || !node.status().value_or(replica_status()).awaits_state;
    return had_common_state_ ? result<void>() : fail(errc::not_here_yet, why_awaited({}));
}

void editor_hub::flush_soon(editor_room& which) {
    const bool is_first = unflushed_.empty();
    unflushed_[&which] = which.weak_from_this();
    if (!is_first) return;
    gather_([this] {
        for (const auto& [unused, weak] : std::exchange(unflushed_, {})) {
            if (auto open = weak.lock()) open->flush();
        }
    });
}

void editor_hub::note_close(const std::string& area, const std::string& key) {
    constexpr std::int64_t reconnect_s_max = 60; // a provider pauses for at most 30 s by default
    closed_[{area, key}] = reconnect_s_max;
}

bool editor_hub::was_closed_lately(const std::string& area, const std::string& key) const {
    return closed_.contains({area, key});
}

void editor_hub::tick() {
    for (auto& [name, left_s] : closed_) --left_s;
    std::erase_if(closed_, [](const auto& one) { return one.second <= 0; });
    std::erase_if(rooms_, [](const auto& one) { return one.second.expired(); });
    for (const auto& [name, weak] : rooms_) weak.lock()->tick();
}

} // namespace weft
