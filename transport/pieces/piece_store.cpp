#include "transport/pieces/piece_store.hpp"

#include "base/check.hpp"
#include "transport/limits.hpp"

#include <algorithm>

namespace weft {

std::optional<bytes> piece_store::admit(const frame_begin& what, instant now, bool is_fast) {
    if (what.asks && kept_.contains(what.name))
        return std::move(kept_.extract(what.name).mapped().content);
    // A frame that is larger than its part waits until little else is reserved.
    std::size_t size = what.name.size;
    std::size_t most = what.asks ? std::clamp(size + bytes_max_ / 8,
                                              bytes_max_ / 4 * (is_fast ? 3 : 2), bytes_max_)
                                 : bytes_max_;
    while (reserved_ + size > most) {
        if (drop_oldest(what.asks ? now.after_ms(-limits::kept_pieces_ms_min) : now)) continue;
        was_full_ = was_full_ || !is_fast;
        return std::nullopt;
    }
    reserved_ += size;
    bytes out;
    out.reserve(size);
    return out;
}

void piece_store::release(const frame_name& name) {
    reserved_ -= name.size;
    drop(name);
}

void piece_store::keep(const frame_name& name, bytes content, instant now) {
    auto other = kept_.find(name);
    std::size_t had = other == kept_.end() ? 0 : other->second.content.size();
    if (content.size() <= had || name.size <= limits::unkept_frame_bytes_max) {
        reserved_ -= name.size;
        return;
    }
    drop(name);
    if (kept_.size() == limits::kept_frames_max) drop_oldest(instant::never());
    kept_[name] = {std::move(content), now};
}

void piece_store::drop_expired(instant now) {
    while (drop_oldest(now.after_ms(-limits::kept_pieces_ms_max))) {
    }
}

void piece_store::check_invariants(std::size_t admitted_bytes) const {
    std::size_t kept_bytes = 0;
    for (const auto& [name, frame] : kept_) {
        WEFT_CHECK(!frame.content.empty() && frame.content.size() < name.size);
        kept_bytes += name.size;
    }
    WEFT_CHECK(kept_.size() <= limits::kept_frames_max);
    WEFT_CHECK(reserved_ == kept_bytes + admitted_bytes && reserved_ <= bytes_max_);
}

bool piece_store::drop_oldest(instant not_after) {
    auto oldest =
        std::ranges::min_element(kept_, {}, [](const auto& e) { return e.second.since.ns; });
    if (oldest == kept_.end() || oldest->second.since > not_after) return false;
    reserved_ -= oldest->first.size;
    kept_.erase(oldest);
    return true;
}

void piece_store::drop(const frame_name& name) {
    if (kept_.erase(name) > 0) reserved_ -= name.size;
}

} // namespace weft
