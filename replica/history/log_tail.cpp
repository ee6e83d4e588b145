#include "replica/history/log_tail.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

namespace weft {

void log_tail::push(logged_run run) {
    WEFT_CHECK(run.index == end() && run.size == run.bytes.view.size());
    held_bytes_ += buffer_bytes(run.size);
    reach_bytes_ += memory_bytes(run.bytes);
    runs_.push_back(std::move(run));
    shorten(end(), limits::log_tail_bytes_max);
}

void log_tail::shorten(log_index index, std::size_t reach_bytes) {
    while (reach_bytes_ > reach_bytes && begin_ < index && runs_.size() > 1) forget_one();
}

void log_tail::forget_one() {
    if (first_held_ == begin_) let_go_of_one();
    const logged_run& oldest = runs_.front();
    reach_bytes_ -= sizeof oldest + buffer_bytes(oldest.size);
    before_.advance(oldest.origin, oldest.end - 1);
    begin_ = next(begin_);
    runs_.pop_front();
}

void log_tail::let_go(log_index index) {
    while (holds_much() && first_held_ < index && next(first_held_) < end()) let_go_of_one();
}

bool log_tail::holds_much() const { return held_bytes_ > limits::log_tail_bytes_kept; }

void log_tail::let_go_of_one() {
    logged_run& oldest =
        runs_[static_cast<std::size_t>(first_held_) - static_cast<std::size_t>(begin_)];
    held_bytes_ -= buffer_bytes(oldest.size);
    oldest.bytes = {};
    first_held_ = next(first_held_);
}

void log_tail::compact() {
    for (logged_run& run : runs_) run.bytes = run.bytes.compact();
}

log_index log_tail::end() const {
    return log_index{static_cast<std::uint64_t>(begin_) + runs_.size()};
}

const logged_run& log_tail::at(log_index index) const {
    WEFT_CHECK(index >= begin_ && index < end());
    return runs_[static_cast<std::size_t>(index) - static_cast<std::size_t>(begin_)];
}

} // namespace weft
