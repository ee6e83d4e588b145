#include "replica/detours/detour_link.hpp"

#include "base/check.hpp"
#include "replica/links/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// Several parts are under way, so that the hops work at the same time.
constexpr std::size_t detour_part_bytes = limits::detour_credit_bytes / 4;

} // namespace

void detour_link::start(link_handlers handlers) {
    handlers_ = std::make_shared<link_handlers>(std::move(handlers));
    deliver_soon();
}

void detour_link::send(bytes body) {
    WEFT_CHECK(!body.empty());
    if (!out_) return;
    unsent_bytes_ += body.size();
    unsent_.emplace_back(std::move(body));
    has_sent_ = true;
    pump();
    check_size();
}

void detour_link::pump() {
    while (!unsent_.empty() && under_way_bytes_ < limits::detour_credit_bytes) {
        byte_view& rest = unsent_.front().view;
        const byte_view part = rest.first(std::min(
            {rest.size(), detour_part_bytes, limits::detour_credit_bytes - under_way_bytes_}));
        rest = rest.subspan(part.size());
        unsent_bytes_ -= part.size();
        under_way_bytes_ += part.size();
        out_->send({{part.begin(), part.end()}, rest.empty()});
        if (rest.empty()) unsent_.pop_front();
    }
    if (unsent_.empty() && has_sent_) deliver_soon();
}

void detour_link::check_size() {
    if (const auto out = out_; buffered_bytes() > limits::detour_credit_bytes) out->is_large();
}

bool detour_link::take(detour_credit credit) {
    if (credit.size > under_way_bytes_) return false;
    under_way_bytes_ -= static_cast<std::size_t>(credit.size);
    taken_bytes_ += credit.size;
    pump();
    return true;
}

void detour_link::take(const detour_data& data) {
    arriving_.insert(arriving_.end(), data.part.begin(), data.part.end());
    owed_bytes_ += data.part.size();
    if (data.is_last) arrived_.push_back(std::exchange(arriving_, {}));
    deliver_soon();
    check_size();
}

void detour_link::close() {
    handlers_.reset();
    if (const auto out = std::exchange(out_, nullptr)) out->close();
}

void detour_link::end(const error& why) {
    out_.reset();
    unsent_.clear();
    unsent_bytes_ = 0;
    arriving_ = bytes();
    ended_ = why;
    deliver_soon();
}

void detour_link::deliver_soon() {
    if (!handlers_ || std::exchange(is_posted_, true)) return;
    run_.post([this, open = std::weak_ptr(handlers_)] {
        if (!open.expired()) deliver();
    });
}

// Each handler may close this link, and destroy it.
void detour_link::deliver() {
    is_posted_ = false;
    const std::weak_ptr open = handlers_;
    const link_handlers owner = *handlers_;
    if (out_ && 2 * owed_bytes_ >= limits::detour_credit_bytes)
        out_->give({std::exchange(owed_bytes_, 0)});
    for (bytes& body : std::exchange(arrived_, {})) {
        owner.on_frame(std::move(body));
        if (open.expired()) return;
    }
    if (ended_) {
        handlers_.reset();
        return owner.on_closed(*ended_);
    }
    if (unsent_.empty() && std::exchange(has_sent_, false) && owner.on_drained) owner.on_drained();
}

void detour_link::check_invariants() const {
    std::size_t size = 0;
    for (const shared_bytes& one : unsent_) size += one.view.size();
    WEFT_CHECK(size == unsent_bytes_ && (!ended_ || !out_));
    WEFT_CHECK(std::max(under_way_bytes_, owed_bytes_) <= limits::detour_credit_bytes);
    WEFT_CHECK(unsent_.empty() || under_way_bytes_ == limits::detour_credit_bytes);
}

} // namespace weft
