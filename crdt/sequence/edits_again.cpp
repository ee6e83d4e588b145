#include "crdt/sequence/edits_again.hpp"

#include "crdt/sequence/sequence_edit.hpp"

#include <algorithm>

namespace weft {

// The first part that was made again and does not end before that unseen item.
edits_again::names::const_iterator edits_again::made_from(std::uint64_t clock) const {
    return std::upper_bound(
        made_.begin(), made_.end(), clock,
        [](std::uint64_t wanted, const auto& part) { return wanted < part.first.end; });
}

// `in` has only those items of the old author that others saw. The clocks in `made_` count from their end.
std::optional<item_id> edits_again::renamed(item_id item, const sequence& in) const {
    std::uint64_t seen = in.next_clock(old_);
    if (item == no_item || item.author != old_ || item.clock < seen) return item;
    std::uint64_t clock = item.clock - seen;
    auto part = made_from(clock);
    if (part == made_.end() || clock < part->first.first) return std::nullopt;
    return item_id{part->second.author, part->second.first + clock - part->first.first};
}

std::optional<bytes> edits_again::insert(byte_view edit, const sequence& in, author_id by) {
    byte_reader from(edit);
    insertion what = decode_insertion(from, old_);
    std::uint64_t seen = in.next_clock(old_);
    std::uint64_t first = passed_;
    passed_ += what.run.items();
    item_run run = what.run;
    if (what.goes_on && seen + first > 0) run.after = {old_, seen + first - 1};
    auto after = renamed(run.after, in);
    auto before = renamed(run.before, in);
    if (!after || !before) return std::nullopt;
    run.first = {by, in.next_clock(by)};
    run.after = *after;
    run.before = what.goes_on ? in.before_of(*after) : *before;
    if (in.lacks(run)) return std::nullopt;
    made_.push_back(
        {{old_, first, passed_}, {by, run.first.clock, run.first.clock + what.run.items()}});
    byte_writer out;
    encode_insertion(out, run, goes_on(in, run));
    return out.take();
}

std::optional<bytes> edits_again::erase(byte_view edit, const sequence& in, author_id by) const {
    byte_reader from(edit);
    std::vector<item_range> out;
    bool all_known = true;
    for (const item_range& each : decode_ranges(from, old_)) {
        std::uint64_t seen = in.next_clock(old_);
        if (each.author != old_ || each.end <= seen) {
            out.push_back(each);
            continue;
        }
        if (each.first < seen) out.push_back({old_, each.first, seen});
        std::uint64_t known = 0;
        std::uint64_t first = std::max(each.first, seen) - seen;
        std::uint64_t end = each.end - seen;
        for (auto part = made_from(first); part != made_.end() && part->first.first < end; ++part) {
            const auto& [old, fresh] = *part;
            std::uint64_t from_here = std::max(first, old.first);
            std::uint64_t to_here = std::min(end, old.end);
            known += to_here - from_here;
            out.push_back({fresh.author, fresh.first + from_here - old.first,
                           fresh.first + to_here - old.first});
        }
        all_known = all_known && known == end - first;
    }
    if (out.empty() && !all_known) return std::nullopt;
    byte_writer again;
    encode_ranges(again, out, by);
    return again.take();
}

void edits_again::pass_over(byte_view insertion_bytes) {
    byte_reader from(insertion_bytes);
    passed_ += decode_insertion(from, old_).run.items();
}

} // namespace weft
