#include "transport/pieces/piece_sender.hpp"

#include "base/check.hpp"
#include "transport/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// Asking leaves the line idle for a round trip. That is little beside a frame of so many windows.
constexpr std::size_t unasked_windows = 4;
constexpr std::string_view bulk_lane{"\0", 1}; // no area has this name

std::vector<shared_bytes> piece_of(std::span<const shared_bytes> body, std::uint32_t id,
                                   std::size_t offset, std::size_t size) {
    std::vector<shared_bytes> out{shared_bytes(encode_piece_frame(frame_piece{id, offset}))};
    for (const shared_bytes& part : body) {
        std::size_t skipped = std::min(offset, part.view.size());
        std::size_t taken = std::min(size, part.view.size() - skipped);
        if (taken > 0) out.push_back(part.part(skipped, taken));
        offset -= skipped;
        size -= taken;
    }
    return out;
}

} // namespace

std::size_t size_of_parts(std::span<const shared_bytes> parts) {
    std::size_t out = 0;
    for (const shared_bytes& part : parts) out += part.view.size();
    return out;
}

void piece_sender::add(queued_frame frame) {
    bool is_control = frame.what == queued_frame::kind::control;
    bool is_bulk = frame.what == queued_frame::kind::bulk;
    if (is_bulk) frame.area = bulk_lane;
    lane& to = is_control ? control_ : areas_[frame.area];
    tier& in = tiers_[is_control                        ? control
                      : is_bulk                         ? background
                      : preferred_.contains(frame.area) ? preferred
                                                        : ordinary];
    std::size_t size = size_of_parts(frame.body);
    to.frames.push_back({std::move(frame), size, is_control ? 0 : controls_added_});
    if (is_control) ++controls_added_;
    to.waiting_bytes += size;
    waiting_bytes_ += size;
    if (to.frames.size() == 1) schedule(in, to, 0);
}

void piece_sender::prefer(const std::string& area) {
    if (preferred_.size() < 2 * limits::first_areas_max) preferred_.insert(area); // of both ends
}

std::size_t piece_sender::waiting_bytes(const std::string& area) const {
    auto found = areas_.find(area);
    return found == areas_.end() ? 0 : found->second.waiting_bytes;
}

// ---- whose turn it is

void piece_sender::schedule(tier& in, lane& which, std::uint64_t not_before) {
    std::size_t size = std::min(which.frames.front().size - which.offset, piece_bytes_);
    in.lanes.emplace(std::max(in.clock, not_before) + size, &which);
}

std::vector<shared_bytes> piece_sender::next(std::size_t piece_bytes, std::size_t window_bytes) {
    piece_bytes_ = piece_bytes;
    for (tier& one : tiers_) one.turn = std::max(one.turn, turn_); // an idle one saves nothing up
    std::array order{preferred, control, ordinary, background};
    std::ranges::sort(order, {}, [this](tier_index at) { return std::pair(tiers_[at].turn, at); });
    for (tier_index at : order) {
        std::vector<shared_bytes> out = next_in(tiers_[at], window_bytes);
        if (out.empty()) continue;
        turn_ = tiers_[at].turn;
        tiers_[at].turn += tiers_[at].cost * size_of_parts(out);
        return out;
    }
    return {};
}

std::vector<shared_bytes> piece_sender::next_in(tier& from, std::size_t window_bytes) {
    for (auto at = from.lanes.begin(); at != from.lanes.end(); ++at) {
        auto [due, which] = *at;
        std::vector<shared_bytes> out = next_of(*which, &from >= &tiers_[ordinary], window_bytes);
        if (out.empty()) continue;
        if (which->offset == 0) return out; // it has only begun a frame, and keeps its turn
        // The clock must not lag behind the lanes, or a new lane would have the line for itself.
        from.clock = std::max(from.clock + size_of_parts(out) / from.lanes.size(),
                              due - std::min<std::uint64_t>(due, piece_bytes_));
        from.lanes.erase(at);
        if (which->offset < which->frames.front().size) {
            schedule(from, *which, due);
            return out;
        }
        close_frame(*which);
        queued_frame done = std::move(which->frames.front().frame);
        which->frames.pop_front();
        if (!which->frames.empty()) {
            schedule(from, *which, due);
        } else if (which != &control_) {
            areas_.erase(done.area);
        }
        if (done.left) done.left();
        return out;
    }
    return {};
}

// ---- the first frame of a lane

std::vector<shared_bytes> piece_sender::next_of(lane& from, bool is_ordinary,
                                                std::size_t window_bytes) {
    entry& first = from.frames.front();
    if (from.at == lane::phase::asked || first.after > controls_added_ - control_.frames.size())
        return {};
    if (from.at != lane::phase::unbegun) {
        std::size_t size = std::min(first.size - from.offset, piece_bytes_);
        advance(from, size);
        return piece_of(first.frame.body, from.name->id(), from.offset - size, size);
    }
    if (first.size <= piece_bytes_) {
        advance(from, first.size);
        return std::move(first.frame.body);
    }
    if (open_.size() >= limits::open_frames_max / (is_ordinary ? 2 : 1)) return {};
    if (!from.name) from.name = frame_name::of(first.frame.body);
    if (!open_.emplace(from.name->id(), &from).second) return {};
    return {shared_bytes(encode_piece_frame(begin(from, window_bytes)))};
}

// The frame that a break has cut is most likely the first large one of its area on the next link.
frame_begin piece_sender::begin(lane& from, std::size_t window_bytes) {
    const entry& first = from.frames.front();
    std::size_t unasked_max =
        std::min(unasked_windows * std::max(window_bytes, limits::window_bytes_initial),
                 limits::unasked_bytes_max);
    bool asks =
        &from != &control_ && first.size > limits::unkept_frame_bytes_max &&
        (resumed_.insert(first.frame.area).second || unasked_bytes_ + first.size > unasked_max);
    from.at = asks ? lane::phase::asked : lane::phase::unasked;
    if (!asks) unasked_bytes_ += first.size;
    return {*from.name, asks};
}

result<void> piece_sender::take(const frame_grant& grant) {
    auto found = open_.find(grant.id);
    if (found == open_.end() || found->second->at != lane::phase::asked)
        return {}; // it was cancelled meanwhile
    lane& which = *found->second;
    if (grant.offset >= which.name->size)
        return fail(errc::bad_message, "the peer claims more of a frame than there is");
    which.at = lane::phase::granted;
    advance(which, static_cast<std::size_t>(grant.offset));
    return {};
}

void piece_sender::check_invariants() const {
    std::size_t waiting = 0;
    std::size_t unasked = 0;
    std::size_t begun = 0;
    std::size_t busy = 0;
    auto check = [&](const lane& one) {
        waiting += one.waiting_bytes;
        busy += one.frames.empty() ? 0 : 1;
        WEFT_CHECK(one.frames.empty() == (one.waiting_bytes == 0));
        if (one.at == lane::phase::unbegun) {
            WEFT_CHECK(one.offset == 0);
            return;
        }
        ++begun;
        WEFT_CHECK(one.name && !one.frames.empty() && one.name->size == one.frames.front().size);
        WEFT_CHECK(one.offset < one.name->size && open_.at(one.name->id()) == &one);
        if (one.at == lane::phase::unasked) unasked += one.name->size;
    };
    check(control_);
    for (const auto& [area, one] : areas_) check(one);
    std::size_t scheduled = 0;
    for (const tier& one : tiers_) scheduled += one.lanes.size();
    WEFT_CHECK(waiting == waiting_bytes_ && unasked == unasked_bytes_);
    WEFT_CHECK(begun == open_.size() && scheduled == busy);
}

void piece_sender::advance(lane& which, std::size_t size) {
    which.offset += size;
    which.waiting_bytes -= size;
    waiting_bytes_ -= size;
}

void piece_sender::close_frame(lane& which) {
    if (which.at == lane::phase::unasked) unasked_bytes_ -= which.name->size;
    if (which.at != lane::phase::unbegun) open_.erase(which.name->id());
    which.at = lane::phase::unbegun;
    which.name.reset();
    which.offset = 0;
}

std::optional<frame_cancel> piece_sender::drop_data(const std::string& area) {
    resumed_.erase(area);
    auto gone = areas_.extract(area);
    if (gone.empty()) return std::nullopt;
    lane& which = gone.mapped();
    for (tier& one : tiers_)
        std::erase_if(one.lanes, [&](const auto& e) { return e.second == &which; });
    std::optional<frame_cancel> out;
    if (which.at != lane::phase::unbegun) out = {which.name->id()};
    close_frame(which);
    waiting_bytes_ -= which.waiting_bytes;
    for (entry& one : which.frames) {
        if (one.frame.what == queued_frame::kind::end) {
            one.frame.what = queued_frame::kind::control;
            add(std::move(one.frame));
        } else if (one.frame.left) {
            one.frame.left();
        }
    }
    return out;
}

} // namespace weft
