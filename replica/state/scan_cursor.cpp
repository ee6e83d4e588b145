#include "replica/state/scan_cursor.hpp"

#include "replica/state/paging/cold_keys.hpp"

namespace weft {

scanned_object scanned_object::record_at(const keyspace& state, std::string_view key) {
    scanned_object out;
    if (auto run = state.is_paged() ? state.cold()->record(key) : nullptr) {
        out.record_ = run->records.data();
        out.kept_ = std::move(run);
    }
    return out;
}

const map_store& unpacked_record::get(const packed_key& record) const {
    const root* there = load();
    if (there != nullptr) return **there;
    auto decoded = std::make_shared<map_store>();
    (void)record.decode(*decoded);
    auto ours = std::make_unique<const root>(std::move(decoded));
    // If another thread was faster, its copy counts.
    if (root_.compare_exchange_strong(there, ours.get())) there = ours.release();
    return **there;
}

const unpacked_record::root* unpacked_record::clone(const root& one) { return new root(one); }

void unpacked_record::release(const root* one) noexcept { delete one; }

void scan_cursor::enter(std::string_view first) {
    now_ = {}; // first, so that the next block can have the memory of the last one
    scan_window next =
        of_->is_paged() ? of_->cold()->scan(*of_, first, end_) : scan_window{of_->window(first)};
    window_ = std::move(next.entries);
    if (!next.run && !window_.decoded && window_.next.empty())
        window_.end = of_->resident().children().lower_bound(child_ref{end_, before_all_types});
    now_ = {*of_, std::move(window_.decoded), nullptr};
    if (!next.run) return;
    records_ = next.run->records;
    now_.kept_ = std::move(next.run);
}

[[gnu::always_inline]] inline void scan_cursor::settle() {
    while (records_.empty() && window_.at == window_.end) {
        if (window_.next.empty()) return void(now_ = {});
        enter(std::exchange(window_.next, {}));
    }
    if (!records_.empty()) {
        now_.record_ = records_.data();
        now_.entry_ = nullptr;
        now_.unpacked_ = {};
    } else {
        now_.entry_ = &*window_.at;
    }
}

scan_cursor::scan_cursor(const keyspace& of, std::string_view first, std::string end)
    : of_(&of), end_(std::move(end)) {
    if (first >= end_) return;
    enter(first);
    settle();
}

std::size_t scan_cursor::skip_records(std::size_t most) {
    WEFT_CHECK(!records_.empty());
    std::size_t out = std::exchange(records_, {}).size();
    if (!window_.next.empty()) out += of_->cold()->skip_records(*of_, window_.next, end_, most);
    settle();
    return out;
}

scan_cursor& scan_cursor::operator++() {
    if (records_.empty()) {
        ++window_.at;
    } else {
        records_ = records_.subspan(1);
    }
    settle();
    return *this;
}

} // namespace weft
