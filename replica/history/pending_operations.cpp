#include "replica/history/pending_operations.hpp"

#include "base/reused.hpp"

#include <numeric>

namespace weft {

[[gnu::flatten]] void pending_operations::add(operation&& op, const run_encoder& written) {
    std::size_t outside = op.argument.heap_bytes();
    if (op.argument.is_lent() || (outside > 0 && outside <= short_bytes::copied_max)) {
        arguments_.push_back({operations_.size(), op.argument.kind(), written.last(outside)});
        op.argument = {};
    }
    std::span<const run_encoder::name_place> path = written.path();
    operations_.push_back(std::move(op));
    path_sizes_.push_back(path.size());
    places_.insert(places_.end(), path.begin(), path.end());
    if (std::int64_t moment = operations_.back().moment; moment > 0) set_moment(moment);
}

void pending_operations::set_moment(std::int64_t moment) {
    operations_.back().moment = moment;
    if (moment < 0) return;
    moments_.push_back({operations_.size() - 1, places_[places_.size() - path_sizes_.back()]});
    earliest_ms_ = std::min(earliest_ms_, moment);
}

std::int64_t pending_operations::moment_of(std::string_view key, const run_encoder& written) const {
    for (auto one = moments_.rbegin(); one != moments_.rend(); ++one) {
        if (same_name(written.name(one->at), key)) return operations_[one->of].moment;
    }
    return 0;
}

bool pending_operations::had_key(std::string_view key, const run_encoder& written) const {
    std::size_t first = 0;
    for (std::size_t i = 0; i + 1 < operations_.size(); first += path_sizes_[i++]) {
        if (written.name(places_[first]) == key) return true;
    }
    return false;
}

[[gnu::flatten]] std::span<operation> pending_operations::read_from(const run_encoder& written) {
    for (const argument_place& one : arguments_)
        operations_[one.of].argument = value::lent(one.kind, as_bytes(written.name(one.at)));
    names_.clear();
    for (const auto& place : places_) names_.push_back(written.name(place));
    std::span<const std::string_view> left = names_;
    for (std::size_t i = 0; i < operations_.size(); ++i) {
        operations_[i].path = left.first(path_sizes_[i]);
        left = left.subspan(path_sizes_[i]);
    }
    return operations_;
}

void pending_operations::end_change(hlc stamp) {
    std::size_t before = ended_.empty() ? 0 : ended_.back().end;
    if (operations_.size() > before) ended_.push_back({operations_.size(), stamp});
}

void pending_operations::roll_back_change() {
    std::size_t kept = ended_.empty() ? 0 : ended_.back().end;
    auto places =
        std::accumulate(path_sizes_.begin(),
                        path_sizes_.begin() + static_cast<std::ptrdiff_t>(kept), std::size_t{0});
    operations_.erase(operations_.begin() + static_cast<std::ptrdiff_t>(kept), operations_.end());
    std::erase_if(arguments_, [&](const argument_place& one) { return one.of >= kept; });
    std::erase_if(moments_, [&](const key_place& one) { return one.of >= kept; });
    path_sizes_.resize(kept);
    places_.resize(places);
}

void pending_operations::clear() {
    empty_for_reuse(ended_);
    empty_for_reuse(moments_);
    earliest_ms_ = never_ms;
    empty_for_reuse(operations_);
    empty_for_reuse(arguments_);
    empty_for_reuse(path_sizes_);
    empty_for_reuse(places_);
    empty_for_reuse(names_);
}

} // namespace weft
