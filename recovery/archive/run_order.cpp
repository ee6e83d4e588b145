#include "recovery/archive/run_order.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t ordered_bytes = 1U << 20U;

bool has_causes(const decoded_run& run, const version_vector& have) {
    return std::ranges::all_of(run.changes, [&](const change_view& change) {
        return std::ranges::all_of(change.dependencies, [&](const auto& e) {
            return have.covers({e.replica, e.counter});
        });
    });
}

// Nothing if the origin has no next run, or if that has to wait.
result<std::optional<shared_bytes>> take_next_run(run_order& all, replica_id origin) {
    std::uint64_t wanted = all.have.at(origin) + 1;
    if (wanted > all.upto.at(origin) || std::ranges::count(all.forked, origin) > 0)
        return std::nullopt;
    auto run = all.source({origin, wanted});
    if (!run || !*run) return run;
    auto decoded = decode_run((**run).view);
    if (!decoded) return fail(errc::log_damaged, decoded.error().detail);
    const run_header& header = (*decoded)->header;
    auto head = all.heads.find(origin);
    if (head != all.heads.end() && (header.first != wanted || header.previous != head->second ||
                                    all.void_runs.contains(hash_of((**run).view)))) {
        all.forked.push_back(origin);
        return std::nullopt;
    }
    if (!has_causes(**decoded, all.have)) return std::nullopt;
    if (head != all.heads.end()) head->second = hash_of((**run).view);
    all.have.advance(origin, header.end - 1);
    return run;
}

} // namespace

result<std::vector<shared_bytes>> run_order::next() {
    std::vector<shared_bytes> out;
    std::size_t size = 0;
    for (std::size_t before = SIZE_MAX; before != out.size() && size < ordered_bytes;) {
        before = out.size();
        for (const auto& e : upto.above(have)) {
            while (size < ordered_bytes) {
                auto run = take_next_run(*this, e.replica);
                if (!run) return fail(run.error());
                if (!*run) break;
                size += (**run).view.size();
                out.push_back(std::move(**run));
            }
        }
    }
    return out;
}

} // namespace weft
