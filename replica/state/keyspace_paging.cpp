// The calls of a keyspace that its cold keys answer.
#include "replica/state/paging/cold_keys.hpp"

namespace weft {

cold_keys* keyspace::cold_pointer::copy_of(const cold_keys& other) { return new cold_keys(other); }
void keyspace::cold_deleter::operator()(cold_keys* old) const { delete old; }

const keyspace& keyspace::paged_holder_of(std::string_view key) const {
    return cold_->holder_of(*this, key);
}

std::shared_ptr<const keyspace> keyspace::decoded(std::string_view key) const {
    return cold_ ? cold_->decoded(key) : nullptr;
}

key_window keyspace::window(std::string_view first, const packed_taker& takes) const {
    if (cold_) return cold_->window(*this, first, takes);
    return {nullptr, root_.children().lower_bound(child_ref{first, before_all_types})};
}

const keyspace& keyspace::whole() const { return cold_ ? cold_->whole(*this) : *this; }

std::string_view keyspace::keep_name(std::string_view key) const { return cold_->keep_name(key); }

void keyspace::unpin() {
    if (cold_) cold_->unpin();
}

void keyspace::evict(const std::shared_ptr<key_cache>& cache, std::uint64_t bytes_max,
                     std::uint64_t work_bytes, std::int64_t now_ms,
                     std::shared_ptr<block_sink> sink) {
    if (!cold_) cold_.reset(new cold_keys(cache, std::move(sink)));
    cold_->evict(*this, bytes_max, work_bytes, now_ms);
}

std::uint64_t keyspace::evictable_bytes() const {
    return cold_ ? cold_->evictable_bytes(*this) : state_bytes();
}

std::uint64_t keyspace::paged_bytes() const { return cold_->memory_bytes(*this); }

void keyspace::hide_upto(std::int64_t now_ms, const expiry_index::flip& flipped) {
    if (cold_) cold_->thaw_due(*this, now_ms);
    expiries_.hide_upto(root_, weight_, now_ms, flipped);
}

bool keyspace::release(std::size_t entries) {
    for (field_index& one : indexes_) {
        if (!one.release(entries)) return false;
    }
    return (!cold_ || cold_->release(entries)) && orders_.release(entries) &&
           expiries_.release(entries) && root_.release(entries);
}

} // namespace weft
