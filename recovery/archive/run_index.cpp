#include "recovery/archive/run_index.hpp"

#include <algorithm>

namespace weft {

namespace {

// The pack with which to go on behind `done`: of those that hold the next operation most often the longest.
const pack_name* next_pack(const std::vector<pack_name>& by_end, std::uint64_t done) {
    auto at = std::upper_bound(by_end.begin(), by_end.end(), done + 1,
                               [](std::uint64_t next, const pack_name& p) { return next < p.end; });
    const pack_name* best = nullptr;
    for (; at != by_end.end() && (best == nullptr || at->first <= done + 1); ++at) {
        if (at->first <= done + 1) best = &*at;
    }
    return best;
}

} // namespace

void run_index::add_part(const pack_name& whole, std::uint64_t last, run_hash hash) {
    pack_name part{whole.origin, last + 1, whole.first, hash};
    if (part != whole) wholes_.emplace(part, whole);
    std::vector<pack_name>& all = packs_[part.origin];
    all.insert(std::ranges::upper_bound(all, part), part);
}

void run_index::cut(replica_id origin, std::uint64_t last, run_hash hash) {
    auto all = packs_.extract(origin);
    if (!all) return;
    for (const pack_name& one : all.mapped()) {
        if (one.first > last) continue;
        bool is_whole = one.end - 1 <= last;
        add_part(object_of(one), is_whole ? one.end - 1 : last, is_whole ? one.last : hash);
    }
}

const pack_name& run_index::object_of(const pack_name& pack) const {
    auto whole = wholes_.find(pack);
    return whole == wholes_.end() ? pack : whole->second;
}

std::vector<pack_name> run_index::cover(replica_id origin, std::uint64_t after,
                                        std::uint64_t last) const {
    std::vector<pack_name> out;
    auto found = packs_.find(origin);
    while (found != packs_.end() && after < last) {
        const pack_name* next = next_pack(found->second, after);
        if (next == nullptr) break;
        out.push_back(*next);
        after = next->end - 1;
    }
    return out;
}

std::optional<std::vector<pack_name>> run_index::cover(const version_vector& after,
                                                       const version_vector& upto) const {
    std::vector<pack_name> out;
    for (const auto& e : upto.above(after)) {
        std::vector<pack_name> some = cover(e.replica, after.at(e.replica), e.counter);
        if (some.empty() || some.back().end <= e.counter) return std::nullopt;
        out.insert(out.end(), some.begin(), some.end());
    }
    return out;
}

bool run_index::has(replica_id origin, std::uint64_t first, std::uint64_t end) const {
    std::vector<pack_name> some = cover(origin, first - 1, end - 1);
    return !some.empty() && some.back().end >= end;
}

std::uint64_t run_index::next_after(replica_id origin, std::uint64_t counter) const {
    std::uint64_t out = 0;
    auto found = packs_.find(origin);
    if (found == packs_.end()) return out;
    for (const pack_name& one : found->second) {
        if (one.first > counter && (out == 0 || one.first < out)) out = one.first;
    }
    return out;
}

version_vector run_index::reach(const version_vector& from) const {
    version_vector out = from;
    for (const auto& [origin, packs] : packs_) {
        std::uint64_t done = from.at(origin);
        while (const pack_name* next = next_pack(packs, done)) done = next->end - 1;
        if (done > 0) out.advance(origin, done);
    }
    return out;
}

} // namespace weft
