#include "replica/afresh/comparison.hpp"

#include "replica/state/fork_notes.hpp"
#include "replica/state/start_marks.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t points_asked_max = 8'192;

} // namespace

void fork_search::note(const run_header& header, run_hash hash) {
    std::vector<run_end>& ends = chains_[header.origin].ends;
    std::uint64_t before = ends.empty() ? 0 : ends.back().last;
    if (header.first > before + 1) ends.push_back({0, header.first - 1, header.previous});
    ends.push_back({header.first, header.end - 1, hash, header.oldest});
}

void fork_search::end_notes(std::span<const origin_state> heads, const version_vector& floor) {
    for (const origin_state& head : heads) {
        chain& one = chains_[head.origin];
        bool is_noted = !one.ends.empty() && one.ends.back().last == head.counter;
        if (!is_noted && floor.covers({head.origin, head.counter}))
            one.ends.push_back({0, head.counter, head.last});
        one.unasked = one.ends.size();
    }
}

std::vector<origin_state> fork_search::question() {
    std::vector<origin_state> out;
    asked_.clear();
    for (auto& [origin, one] : chains_) {
        std::size_t count = std::min({one.unasked, per_origin_, points_asked_max - out.size()});
        for (std::size_t i = one.unasked; !one.stop && i-- > one.unasked - count;) {
            out.push_back({origin, one.ends[i].last, one.ends[i].hash});
            asked_.emplace_back(&one, i);
        }
    }
    per_origin_ = std::min(per_origin_ * 64, points_asked_max);
    return out;
}

result<void> fork_search::take(const fork_message& answer) {
    if (answer.findings.size() != asked_.size())
        return fail(errc::bad_message, "the peer's answer does not match the request");
    for (std::size_t i = 0; i < asked_.size(); ++i) {
        auto [one, at] = asked_[i];
        finding answered = answer.findings[i];
        if (one->stop) continue;
        if (answered == finding::differs) one->first_void = at;
        if (answered == finding::same) one->common = at + 1;
        if (answered == finding::same || answered == finding::dropped) {
            one->stop = answered;
        } else {
            one->unasked = at;
        }
    }
    for (const origin_state& head : answer.points) {
        giver_has_.advance(head.origin, head.counter);
        auto found = chains_.find(head.origin);
        if (found == chains_.end()) continue;
        chain& one = found->second;
        if (std::uint64_t raw = answer.stamps.at(head.origin)) one.stamp = hlc{raw};
        // The giver's newest run ends inside one of ours.
        auto around = std::ranges::upper_bound(one.ends, head.counter, {}, &run_end::last);
        if (around != one.ends.end() && around->first != 0 && around->first <= head.counter)
            one.first_void = std::min(one.first_void, std::size_t(around - one.ends.begin()));
    }
    return {};
}

// ---- beyond the giver's log

void fork_search::chain::witness(std::uint64_t counter, hlc at) {
    auto around = std::ranges::lower_bound(ends, counter, {}, &run_end::last);
    auto upto = std::min(std::size_t(around - ends.begin()) + 1, unasked);
    if (around != ends.end() && around->first != 0 && around->oldest == at)
        common = std::max(common, std::size_t(around - ends.begin()) + 1);
    for (std::size_t i = std::min(upto, first_void); i-- > 0 && ends[i].oldest > at;)
        first_void = i;
}

void fork_search::scan(const keyspace& state) {
    bool undecided = false;
    for (auto& [origin, one] : chains_) {
        undecided = undecided || one.stop == finding::dropped;
        for (const origin_state& run : void_runs_of(state, origin)) {
            auto named = std::ranges::find(one.ends, run.last, &run_end::hash);
            if (named != one.ends.end())
                one.first_void = std::min(one.first_void, std::size_t(named - one.ends.begin()));
        }
    }
    if (!undecided) return;
    for (key_cursor at(state); at; ++at) scan(at->value);
}

void fork_search::scan(const object& one) {
    const object::data_type& content = one.unhidden().data();
    if (const auto* map = std::get_if<map_store>(&content)) {
        for (const auto& child : map->children()) scan(child.value);
    } else if (const auto* writes = std::get_if<register_store<value>>(&content)) {
        for (const auto& write : *writes) {
            auto found = chains_.find(write.at.replica);
            if (found != chains_.end() && found->second.stop == finding::dropped)
                found->second.witness(write.at.counter, write.payload.at);
        }
    }
}

void fork_search::compare_start_marks(const state_image& given, const keyspace& own) {
    version_vector seen = given.header.vector();
    for (auto& [origin, one] : chains_) {
        auto mark = first_missing_start_mark(given.objects, {origin, seen.at(origin)}, own);
        if (!mark) continue;
        auto around = std::ranges::lower_bound(one.ends, mark->counter, {}, &run_end::last);
        if (around != one.ends.end() && around->first != 0)
            one.first_void = std::min(one.first_void, std::size_t(around - one.ends.begin()));
    }
}

// ---- the outcome

void fork_search::is_forked(replica_id origin) {
    auto found = chains_.find(origin);
    if (found == chains_.end() || giver_has_.at(origin) == 0) return;
    chain& one = found->second;
    if (one.first_void != SIZE_MAX || one.common >= one.ends.size()) return;
    one.first_void =
        one.stop == finding::dropped ? std::min(one.unasked, one.ends.size() - 1) : one.common;
}

fork_points fork_search::judge(const doubt& doubted_from) const {
    fork_points out;
    for (const auto& [origin, one] : chains_) {
        auto point = judge(one, doubted_from(origin));
        if (!point) continue;
        // Where no hash shows the fork point, the giver's newest run is behind it.
        if (std::uint64_t has = giver_has_.at(origin); !one.stop && has > 0)
            point->valid = std::min(point->valid, has - 1);
        out[origin] = *point;
    }
    return out;
}

std::optional<fork_point> fork_search::judge(const chain& one,
                                             std::optional<std::uint64_t> doubted) {
    const std::vector<run_end>& ends = one.ends;
    std::size_t proved = std::min(one.first_void, ends.size());
    std::size_t first = proved; // that is set aside
    bool is_known = doubted > 0U && (proved == ends.size() || ends[proved].last >= *doubted);
    if (one.stop == finding::dropped && doubted && (is_known || proved < ends.size())) {
        auto may_be_void = [&](std::size_t i) {
            return i >= one.common && (is_known ? ends[i].last >= *doubted : ends[i].first != 0);
        };
        for (std::size_t i = std::min(proved, one.unasked); i-- > 0 && may_be_void(i);) {
            first = i;
            if (one.stamp && ends[i].oldest > *one.stamp) proved = i;
        }
    }
    if (first == ends.size()) return std::nullopt;
    auto start_of = [&](std::size_t i) {
        return ends[i].first != 0 ? ends[i].first : ends[i].last;
    };
    fork_point out{start_of(first) - 1};
    if (ends[first].first == 0 && is_known) out.valid = std::min(out.valid, *doubted - 1);
    if (proved < ends.size()) out.proved = start_of(proved);
    return out;
}

// ---- sorting the log

log_sorter::log_sorter(fork_points forks, version_vector giver_has, version_vector before,
                       bool gives_up)
    : forks_(std::move(forks)), seen_(std::move(before)), gives_up_(gives_up) {
    sorted_.had = std::move(giver_has);
}

result<void> log_sorter::take(const shared_bytes& run) {
    auto header = read_run_header(run.view);
    if (!header) return fail(header.error());
    auto is_beyond_fork = [this](replica_id origin, std::uint64_t counter) {
        auto found = forks_.find(origin);
        return found != forks_.end() && counter > found->second.valid;
    };
    dot last{header->origin, header->end - 1};
    bool is_lacked = !is_beyond_fork(last.replica, last.counter) && !sorted_.had.covers(last);
    if (is_lacked && gives_up_) {
        forks_[last.replica] = {header->first - 1, header->first, true};
    } else if (is_lacked) {
        auto decoded = decode_run(*header, run.view);
        if (!decoded) return fail(decoded.error());
        for (const change_view& change : (*decoded)->changes) {
            for (const auto& cause : change.dependencies) {
                if (is_beyond_fork(cause.replica, cause.counter))
                    forks_[last.replica] = {header->first - 1, header->first};
            }
        }
        if (!is_beyond_fork(last.replica, last.counter)) sorted_.valid.push_back(run);
    }
    if (is_beyond_fork(last.replica, last.counter)) {
        const fork_point& point = forks_.at(last.replica);
        auto branch = std::ranges::find(sorted_.branches, last.replica, &void_branch::origin);
        if (branch == sorted_.branches.end()) {
            branch = sorted_.branches.insert(
                branch, {last.replica, {}, false, point.valid + 1, point.proved, {}, 0, seen_});
            branch->is_lacked = point.is_lacked;
        }
        if (branch->hash == run_hash{} && last.counter >= point.proved) {
            branch->hash = hash_of(run.view);
            branch->proved_last = last.counter;
        }
        sorted_.void_runs.push_back(run);
    }
    seen_.advance(last.replica, last.counter);
    return {};
}

std::uint64_t log_sorter::lost(const version_vector& floor) const {
    version_vector stays = sorted_.had;
    for (const auto& [origin, point] : forks_)
        stays.set(origin, std::min(stays.at(origin), point.valid));
    return floor.operations_beyond(stays);
}

} // namespace weft
