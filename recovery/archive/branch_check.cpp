#include "recovery/archive/branch_check.hpp"

#include <algorithm>

namespace weft {

branch_check::branch_check(run_index packs, std::span<const origin_state> required,
                           std::span<const origin_state> after)
    : packs_(std::move(packs)), after_(vector_of(after)) {
    for (auto all : {required, after}) {
        for (const origin_state& one : all) {
            pack_name empty{one.origin, one.counter + 1, one.counter + 1, one.last};
            packs_.add_part(empty, one.counter, one.last);
        }
    }
}

std::uint64_t branch_check::common_before(const pack_name& pack) const {
    return std::min(equal_.at(pack.origin), pack.first - 1);
}

void branch_check::compare(const shared_bytes& run, replica_id origin, std::uint64_t first,
                           std::uint64_t end) {
    auto all = packs_.all().find(origin);
    if (all == packs_.all().end() || end - 1 < after_.at(origin)) return;
    auto next = std::ranges::lower_bound(all->second, first, {}, &pack_name::end);
    for (; next != all->second.end() && next->end <= end; ++next) {
        run_hash here =
            next->end == first ? read_run_header(run.view)->previous : hash_of(run.view);
        if (next->last != here) {
            forks_.try_emplace(origin, common_before(*next));
            return;
        }
        if (next->end > 1) equal_.advance(origin, next->end - 1);
    }
    next = std::find_if(next, all->second.end(),
                        [first](const pack_name& one) { return one.first <= first; });
    if (next == all->second.end()) {
        inside_.erase(origin);
    } else {
        inside_.insert_or_assign(origin, run_inside{*next, run});
    }
}

std::vector<branch_check::doubt> branch_check::take_doubts() {
    std::vector<doubt> out;
    for (const auto& [origin, one] : std::exchange(inside_, {})) {
        out.push_back({packs_.object_of(one.pack),
                       {read_run_header(one.run.view)->end - 1, hash_of(one.run.view)},
                       common_before(one.pack)});
    }
    return out;
}

result<found_forks> settle_doubts(object_store& store,
                                  std::span<const branch_check::doubt> doubts) {
    found_forks out;
    for (const branch_check::doubt& one : doubts) {
        auto runs = run_tree::read(store, one.pack.origin, one.run.counter - 1, one.run.counter);
        if (!runs) return fail(runs.error());
        auto same = runs->packs().find(one.pack);
        // A pack that was merged since is judged by all that are there now. A damaged one proves nothing.
        bool differs =
            same == runs->packs().end()
                ? !runs->packs().empty() && !runs->knows(one.run)
                : !same->second.empty() && std::ranges::count(same->second, one.run) == 0;
        if (differs) out.emplace(one.pack.origin, one.common);
    }
    return out;
}

} // namespace weft
