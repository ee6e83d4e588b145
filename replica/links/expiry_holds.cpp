#include "replica/links/expiry_holds.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>
#include <utility>

namespace weft {

void expiry_holds::await_backlog(const std::string& device, const version_vector& has, instant now,
                                 std::int64_t now_ms) {
    auto known = backlogs_.find(device);
    if (known != backlogs_.end() && !applied_.covers(known->second.awaited)) {
        known->second.awaited = has;
    } else if (!applied_.covers(has)) {
        has_released_ = has_released_ || known != backlogs_.end();
        backlogs_[device] = {has, now, now_ms, applied_};
        ++begun_backlogs_;
        uploaders_.insert(device);
    }
}

std::string expiry_holds::describe_backlog(instant now) const {
    const auto& [device, last] =
        *std::ranges::max_element(backlogs_, {}, [](const auto& e) { return e.second.since; });
    const std::int64_t left_ms = limits::expired_kept_ms - now.ms_since(last.since);
    return "'" + device + "' has changes that have not arrived, and may renew them. They go in " +
           std::to_string(left_ms / 60'000 + 1) + " minutes at the latest";
}

std::uint64_t expiry_holds::mark_of_backlogs() const {
    if (backlogs_.empty() || state_.expiries().size() == 0) return 0;
    return begun_backlogs_;
}

bytes expiry_holds::encode_backlogs() const {
    byte_writer out;
    for (const auto& [device, one] : backlogs_) {
        out.text(device);
        out.varint(static_cast<std::uint64_t>(one.since_ms));
        encode_vector(out, one.awaited);
        encode_vector(out, one.before);
    }
    return out.take();
}

void expiry_holds::load_backlogs(byte_view stored, instant now, std::int64_t now_ms) {
    for (byte_reader in(stored); !in.at_end();) {
        const std::string device(in.text(limits::name_bytes_max));
        const auto since_ms =
            static_cast<std::int64_t>(std::min(in.varint(), static_cast<std::uint64_t>(now_ms)));
        backlog one{decode_vector(in), now.after_ms(since_ms - now_ms), since_ms,
                    decode_vector(in)};
        if (!in.good()) return;
        backlogs_[device] = std::move(one);
        uploaders_.insert(device);
        ++begun_backlogs_;
    }
}

void expiry_holds::keep_moved(bool keeps) {
    if (std::exchange(keeps_moved_, keeps) && !keeps) has_released_ = true;
}

bool expiry_holds::update(instant now) {
    WEFT_CHECK(kept_upto_.has_value() == (kept_keys_ > 0));
    const std::size_t ended = std::erase_if(backlogs_, [&](const auto& e) {
        return applied_.covers(e.second.awaited) ||
               now.ms_since(e.second.since) >= limits::expired_kept_ms;
    });
    if (backlogs_.empty()) uploaders_.clear();
    const bool hides = state_.expiries().hides_any();
    // A key can arrive with an earlier moment than the kept ones. The more those are, the rarer the search.
    if (!hides || !keeps_moved_ || now.ms_since(searched_) >= kept_keys_) {
        searched_ = now;
        kept_keys_ = 0;
        auto before = std::exchange(kept_upto_, std::nullopt);
        has_released_ = has_released_ || kept_upto() < before;
    }
    if (!hides) has_moved_ = false;
    if (!has_moved_) keeps_moved_ = true;
    return std::exchange(has_released_, false) || ended > 0;
}

bool expiry_holds::keeps_as_moved(const expiry_index::due_key& hidden) {
    if (!may_have_devices_ || !keeps_moved_) return false;
    // No other hidden key is packed.
    if (!state_.expiries().is_packed(hidden) && !is_emptied_by_move(state_, hidden.key.name()))
        return false;
    has_moved_ = true;
    return true;
}

bool expiry_holds::holds(const expiry_index::due_key& hidden) {
    if (keeps_as_moved(hidden)) return true;
    if (backlogs_.empty()) return false;
    const expiry_store moments = state_.moments_of(hidden.key.name());
    return std::ranges::any_of(backlogs_, [&](const auto& e) {
        return hidden.moment_ms > e.second.since_ms ||
               std::ranges::any_of(
                   moments, [&](const auto& one) { return !e.second.before.covers(one.at); });
    });
}

void expiry_holds::narrow(holder_report& report) const {
    for (const auto& [device, one] : backlogs_) {
        report.upto_ms = std::min(report.upto_ms, one.since_ms);
        report.hidden.meet(one.before);
    }
}

const std::optional<expiry_index::due_key>& expiry_holds::kept_upto() {
    for (;; ++kept_keys_) {
        auto next = state_.expiries().first_hidden(kept_upto_);
        if (!next || !keeps_as_moved(*next)) return kept_upto_;
        kept_upto_ = std::move(next);
    }
}

} // namespace weft
