#include "transport/pieces/piece_receiver.hpp"

#include "base/check.hpp"
#include "transport/limits.hpp"

#include <utility>

namespace weft {

piece_receiver::~piece_receiver() {
    while (!open_.empty()) cancel(open_.begin()->first);
}

result<void> piece_receiver::begin(const frame_begin& what, instant now) {
    if (open_.contains(what.name.id())) return fail(errc::bad_message, "a frame begins twice");
    if (open_.size() == limits::open_frames_max)
        return fail(errc::bad_message, "too many frames come in pieces at a time");
    std::optional<bytes> content = what.asks ? std::nullopt : store_.admit(what, now);
    if (!what.asks && !content) {
        return fail(errc::over_limit, "the frames that arrive in pieces are over their budget; "
                                      "raise --buffer-bytes-max at the receiver");
    }
    open_[what.name.id()] = {what.name, std::move(content)};
    return {};
}

std::vector<frame_grant> piece_receiver::grant(bool is_fast, instant now) {
    heard_at_ = now;
    std::vector<frame_grant> out;
    for (auto& [id, frame] : open_) {
        if (frame.content) continue;
        frame.content = store_.admit({frame.name, true}, now, is_fast);
        if (frame.content) out.push_back({id, frame.content->size()});
    }
    return out;
}

result<std::optional<shared_bytes>> piece_receiver::take(const frame_piece& piece, instant now) {
    heard_at_ = now;
    auto found = open_.find(piece.id);
    if (found == open_.end() || !found->second.content)
        return fail(errc::bad_message, "a piece belongs to no open frame");
    frame_name name = found->second.name;
    bytes& content = *found->second.content;
    if (piece.offset != content.size() || piece.content.empty() ||
        piece.content.size() > name.size - content.size())
        return fail(errc::bad_message, "a piece does not continue its frame");
    content.insert(content.end(), piece.content.begin(), piece.content.end());
    if (content.size() < name.size) return std::nullopt;
    shared_bytes whole(std::move(content));
    open_.erase(found);
    store_.release(name);
    if (frame_name::of({&whole, 1}) != name)
        return fail(errc::bad_message, "the pieces of a frame do not match its hash");
    return whole;
}

void piece_receiver::cancel(std::uint32_t id) {
    auto gone = open_.extract(id);
    if (!gone.empty() && gone.mapped().content)
        store_.keep(gone.mapped().name, std::move(*gone.mapped().content), heard_at_);
}

std::size_t piece_receiver::check_invariants() const {
    WEFT_CHECK(open_.size() <= limits::open_frames_max);
    std::size_t admitted = 0;
    for (const auto& [id, frame] : open_) {
        WEFT_CHECK(id == frame.name.id() &&
                   (!frame.content || frame.content->size() < frame.name.size));
        if (frame.content) admitted += frame.name.size;
    }
    return admitted;
}

void piece_receiver::drop_all() {
    for (const auto& [id, frame] : std::exchange(open_, {})) {
        if (frame.content) store_.release(frame.name);
    }
}

} // namespace weft
