#include "recovery/archive/void_check.hpp"

#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

// Whether `runs` gives the run with that hash for an operation of the span.
result<bool> gives_run(const past::run_source& runs, const void_span& span) {
    for (std::uint64_t at = span.first; at <= span.last;) {
        auto run = runs({span.origin, at});
        if (!run) return fail(run.error());
        if (!*run) break;
        if (hash_of((**run).view) == span.hash) return true;
        at = read_run_header((**run).view)->end;
    }
    return false;
}

// Those that were written again, and the ends of the runs that verdicts name.
std::vector<void_span> all_void_spans(const keyspace& state, replica_id origin) {
    std::vector<void_span> out = void_spans_of(state, origin);
    for (const origin_state& end : void_runs_of(state, origin))
        out.push_back({origin, end.last, end.counter, end.counter});
    return out;
}

error has_void_changes(const void_span& span) {
    return {errc::dot_reused,
            "the archive has the changes of a fork that a reset made void, from " +
                to_string(dot{span.origin, span.first}) +
                " on. Restore a full backup that was made after the reset, or a time "
                "before the fork"};
}

// A backup beyond the fork is on the side that stays only if its newest run is one of those in `runs`.
result<bool> may_have(const void_span& span, const past::run_source& runs,
                      const origin_state& head) {
    auto same = gives_run(runs, {span.origin, head.last, head.counter, head.counter});
    if (!same) return same;
    return *same ? gives_run(runs, span) : true;
}

} // namespace

result<void> check_not_void(const keyspace& state, const run_header& header, byte_view run) {
    auto names_it = [&](const void_span& one) {
        return one.first <= header.first && header.first <= one.last &&
               (one.hash == run_hash{} || one.hash == hash_of(run));
    };
    if (is_void(state, header.origin, run) ||
        std::ranges::any_of(void_spans_of(state, header.origin), names_it))
        return fail(has_void_changes({.origin = header.origin, .first = header.first}));
    return {};
}

result<void> check_no_void_runs(const state_image& built, const version_vector& applied,
                                const past::run_source& runs) {
    for (const image_origin& origin : built.header.origins) {
        for (void_span& span : all_void_spans(built.objects, origin.id)) {
            span.first = std::max(span.first, origin.counter + 1);
            span.last = std::min(span.last, applied.at(origin.id));
            auto taken = gives_run(runs, span);
            if (!taken) return fail(taken.error());
            if (*taken) return fail(has_void_changes(span));
        }
    }
    return {};
}

result<void> check_valid_base(const time_mark& backup, const keyspace& built,
                              const version_vector& checked, const past::run_source& runs) {
    for (const origin_state& head : backup.applied) {
        for (const void_span& span : void_spans_of(built, head.origin, checked)) {
            if (head.counter < span.first) continue;
            auto has = may_have(span, runs, head);
            if (!has) return fail(has.error());
            if (*has) return fail(has_void_changes(span));
        }
    }
    return {};
}

} // namespace weft
