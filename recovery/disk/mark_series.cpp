#include "recovery/disk/mark_series.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint8_t doubted_bit = 1;
constexpr std::uint8_t whole_bit = 2; // the mark lists all origins, because some have gone

bool by_origin(const origin_state& a, const origin_state& b) { return a.origin < b.origin; }

} // namespace

void mark_series::write(byte_writer& out, const time_mark& mark) {
    std::vector<origin_state> changed;
    std::set_difference(mark.applied.begin(), mark.applied.end(), before_.begin(), before_.end(),
                        std::back_inserter(changed), [](const auto& a, const auto& b) {
                            return std::tie(a.origin, a.counter, a.last) <
                                   std::tie(b.origin, b.counter, b.last);
                        });
    bool whole = !std::includes(mark.applied.begin(), mark.applied.end(), before_.begin(),
                                before_.end(), by_origin);
    if (whole) changed = mark.applied;
    out.u64(mark.wall_ms);
    out.u8(static_cast<std::uint8_t>((mark.clock_doubted ? doubted_bit : 0) |
                                     (whole ? whole_bit : 0)));
    out.u64(static_cast<std::uint64_t>(mark.at));
    for (std::uint64_t word : mark.digest.words) out.u64(word);
    out.varint(changed.size());
    for (const origin_state& o : changed) {
        out.u64(static_cast<std::uint64_t>(o.origin));
        out.varint(o.counter);
        out.u64(static_cast<std::uint64_t>(o.last));
    }
    before_ = mark.applied;
}

time_mark mark_series::read(byte_reader& in) {
    time_mark out;
    out.wall_ms = in.u64();
    std::uint8_t bits = in.u8();
    if (bits > (doubted_bit | whole_bit)) in.reject("a mark of another kind");
    out.clock_doubted = (bits & doubted_bit) != 0;
    out.at = log_index{in.u64()};
    out.digest.words = {in.u64(), in.u64()};
    std::vector<origin_state> changed;
    std::size_t count = in.count(17);
    if (count > limits::vector_entries_max) in.reject("more origins than a cluster can have");
    for (; count > 0 && in.good(); --count) {
        origin_state one{replica_id{in.u64()}, in.varint(), run_hash{in.u64()}};
        if (one.counter == 0 || (!changed.empty() && !(changed.back().origin < one.origin)))
            in.reject("origins out of order");
        changed.push_back(one);
    }
    if ((bits & whole_bit) != 0) before_.clear();
    // Of an origin that both have, what changed comes first, and stays.
    std::set_union(changed.begin(), changed.end(), before_.begin(), before_.end(),
                   std::back_inserter(out.applied), by_origin);
    if (out.applied.size() > limits::vector_entries_max)
        in.reject("more origins than a cluster can have");
    before_ = out.applied;
    return out;
}

} // namespace weft
