#include "recovery/archive/base_state.hpp"

#include "replica/state/stamp_check.hpp"
#include "replica/state/state_join.hpp"

#include <algorithm>

namespace weft {
namespace {

result<state_image> joined_states(state_image one, state_image other, const paging& pages) {
    stamp_check check(one, other);
    check.step(SIZE_MAX);
    if (check.forked()) return fail(errc::dot_reused, "");
    auto header = join_headers(one.header, other.header);
    if (!header) return fail(header.error());
    state_join join({std::move(one.objects), one.header.vector()},
                    {std::move(other.objects), other.header.vector()}, state_join::large_entries,
                    pages);
    join.step(SIZE_MAX);
    state_image out;
    out.objects = join.take();
    out.header = std::move(*header);
    out.header.newest = std::max(one.header.newest, other.header.newest);
    return out;
}

} // namespace

result<std::vector<const listed_backup*>> bases_for(const archive_reader& from,
                                                    const version_vector& upto, bool may_join) {
    std::vector<const listed_backup*> out;
    auto single = from.base_for(upto);
    if (single && *single != nullptr) out.push_back(*single);
    if (single) return out;
    version_vector has;
    for (auto one = from.backups().rbegin(); may_join && one != from.backups().rend(); ++one) {
        const auto& state = one->what.state;
        if (!state || from.is_ended(one->what.moment) || !from.missing_part(*one).empty() ||
            !upto.covers(state->vector()) || from.runs().reach(has).covers(state->vector()))
            continue;
        out.push_back(&*one);
        has.join(state->vector());
        if (from.runs().cover(has, upto)) return out;
    }
    return fail(single.error());
}

result<state_image> load_bases(archive_reader& from, std::span<const listed_backup* const> bases,
                               const key_filter& wanted, const progress_function& progress,
                               rebuilt_state& out, const paging& pages) {
    std::uint64_t all = 0;
    for (const listed_backup* base : bases) {
        for (const state_part& part : base->what.parts) all += part.raw_bytes;
    }
    auto count = [&](std::uint64_t read_bytes) {
        out.state_bytes += read_bytes;
        if (progress) progress("bytes of state", out.state_bytes, all);
    };
    result<state_image> sum;
    for (const listed_backup* base : bases) {
        auto loaded = from.load_state(base->what, wanted, count, pages);
        if (!loaded) return loaded;
        bool is_first = base == bases.front();
        out.from += (is_first ? "" : " and ") + base->name;
        out.state_ms = std::max(out.state_ms, loaded->header.newest.ms());
        out.compared = is_first && !wanted && base->what.moment.digest == loaded->header.digest;
        sum = is_first ? std::move(loaded)
                       : joined_states(std::move(*sum), std::move(*loaded), pages);
        if (!sum && sum.error().code == errc::dot_reused) {
            return fail(errc::dot_reused, "the backups " + out.from +
                                              " are on two branches of a fork, and a restore reads "
                                              "only one. Restore one of them by its name");
        }
        if (!sum) return sum;
    }
    return sum;
}

} // namespace weft
