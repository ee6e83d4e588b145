#include "replica/presence/earlier_writes.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

const std::vector<earlier_write>& writes_before(const earlier_writes::record& what) {
    return *std::visit([](const auto& one) { return &one->after; }, what);
}

std::size_t waiting_bytes_of(const earlier_writes::record& what) {
    return std::visit([](const auto& one) { return sizeof *one + 2 * one->encoded.size(); }, what);
}

} // namespace

bool earlier_writes::is_here(const earlier_write& one) const {
    return (one.area == 0 ? applied_ : elsewhere_).covers(one.last);
}

bool earlier_writes::is_ready(const record& what) const {
    return std::ranges::all_of(writes_before(what),
                               [this](const auto& one) { return is_here(one); });
}

void earlier_writes::pass(const waiting_record& one) {
    std::int64_t age_ms = step_.now.ms_since(one.made);
    if (const auto* step = std::get_if<0>(&one.what))
        return presence_.take(*step, age_ms, one.onward);
    messages_.take(std::get<1>(one.what), age_ms, one.onward);
}

void earlier_writes::drop(const record& what) {
    const auto* published = std::get_if<1>(&what);
    if (published == nullptr) return; // a later step replaces a step
    messages_.count_dropped();
    step_.report_rate_limited(
        severity::warning, "messages.dropped", (*published)->member,
        "its messages are dropped, because the changes that it made before them "
        "have not come. 'weft status' shows its link");
}

void earlier_writes::take(record what, std::int64_t age_ms, const onward_links& onward) {
    std::uint64_t life = std::visit([](const auto& one) { return one->life; }, what);
    waiting_record fresh{std::move(what), step_.now.after_ms(-age_ms), step_.now, onward};
    if (!waiting_.contains(life) && is_ready(fresh.what)) return pass(fresh);
    if (bytes_ > limits::messages_waiting_bytes_max) return drop(fresh.what);
    std::deque<waiting_record>& queue = waiting_[life];
    auto is_elsewhere = [](const earlier_write& one) { return one.area != 0; };
    if (std::ranges::any_of(writes_before(fresh.what), is_elsewhere)) ++revision_;
    if (fresh.what.index() == 0 && queue.size() > 1) {
        bytes_ -= waiting_bytes_of(queue.back().what);
        queue.pop_back();
    }
    bytes_ += waiting_bytes_of(fresh.what);
    queue.push_back(std::move(fresh));
}

void earlier_writes::tick() {
    for (auto& [life, queue] : waiting_) {
        for (; !queue.empty(); queue.pop_front()) {
            const waiting_record& first = queue.front();
            bool ready = is_ready(first.what);
            if (!ready && step_.now.ms_since(first.came) < limits::earlier_writes_wait_ms) break;
            ready ? pass(first) : drop(first.what);
            bytes_ -= waiting_bytes_of(first.what);
        }
    }
    std::erase_if(waiting_, [](const auto& of_life) { return of_life.second.empty(); });
    if (elsewhere_.size() > limits::vector_entries_max) elsewhere_ = {};
}

instant earlier_writes::due() const {
    instant out = instant::never();
    for (const auto& [life, queue] : waiting_)
        out = std::min(out, queue.front().came.after_ms(limits::earlier_writes_wait_ms));
    return out;
}

bool earlier_writes::are_durable(const std::vector<earlier_write>& own,
                                 const version_vector& durable) {
    return std::ranges::all_of(own, [&](const earlier_write& one) {
        if (one.area == 0) return durable.covers(one.last);
        if (!is_here(one) && own_elsewhere_.insert(one).second) ++revision_;
        return is_here(one);
    });
}

std::set<earlier_write> earlier_writes::in_other_areas() const {
    std::set<earlier_write> out = own_elsewhere_;
    for (const auto& [life, queue] : waiting_) {
        for (const earlier_write& one : writes_before(queue.front().what)) {
            if (one.area != 0 && !is_here(one)) out.insert(one);
        }
    }
    return out;
}

bool earlier_writes::may_wait_for_other_areas() const {
    return !own_elsewhere_.empty() || (!waiting_.empty() && revision_ > 0);
}

void earlier_writes::has_come(const earlier_write& upto) {
    elsewhere_.advance(upto.last.replica, upto.last.counter);
    std::erase_if(own_elsewhere_, [this](const earlier_write& one) { return is_here(one); });
    step_.again();
}

} // namespace weft
