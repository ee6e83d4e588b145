#include "recovery/archive/revert_deeds.hpp"

#include "recovery/archive/revert_history.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t deeds_max = 1'000;
constexpr std::uint64_t pause_ms_max = 10'000; // between two changes of one deed

} // namespace

void deed_list::note(const std::string& member, replica_id origin, const change_view& change,
                     const std::function<bool(std::string_view key)>& is_wanted) {
    std::map<std::string_view, bool> keys; // and whether each was deleted in the end
    for (const operation& op : change.operations) {
        if (op.what == action::forget) continue; // weft's own clearing up changes no value
        if (is_wanted(op.path.front())) keys[op.path.front()] = deletes_object(op);
    }
    auto deleted = static_cast<std::uint64_t>(
        std::count_if(keys.begin(), keys.end(), [](const auto& one) { return one.second; }));
    dot first{origin, change.first};
    if (deleted > 0) add(member, true, deleted, first, change.stamp.ms());
    if (deleted < keys.size()) add(member, false, keys.size() - deleted, first, change.stamp.ms());
}

void deed_list::add(const std::string& member, bool deleted, std::uint64_t keys, dot change,
                    std::uint64_t at_ms) {
    bool full = all_.size() >= deeds_max;
    auto known = newest_.find({member, deleted});
    bool goes_on =
        known != newest_.end() && (full || at_ms <= all_[known->second].last_ms + pause_ms_max);
    if (!goes_on && full) return;
    if (!goes_on) {
        newest_[{member, deleted}] = all_.size();
        all_.push_back({member, deleted, 0, 0, change, at_ms, at_ms});
    }
    revert_deed& one = all_[newest_[{member, deleted}]];
    one.keys += keys;
    ++one.changes;
    one.last_ms = std::max(one.last_ms, at_ms);
}

void note_writer(std::vector<reverted_key>& keys, const std::string& member, replica_id origin,
                 const change_view& change) {
    for (const operation& op : change.operations) {
        auto found = std::lower_bound(
            keys.begin(), keys.end(), op.path.front(),
            [](const reverted_key& k, std::string_view key) { return k.key < key; });
        if (found == keys.end() || found->key != op.path.front()) continue;
        auto& all = found->members;
        if (std::find(all.begin(), all.end(), member) == all.end()) all.push_back(member);
        if (change.stamp.ms() < found->last_ms) continue;
        found->last = {origin, change.first};
        found->last_ms = change.stamp.ms();
    }
}

result<log_index> read_logged_changes(
    engine_port& engine, log_index at, const version_vector& after, arrival_times& arrivals,
    const std::function<void(const std::string& member, replica_id, const change_view&)>& take) {
    constexpr std::size_t log_read_bytes = 1U << 20U;
    auto runs = engine.log().read(at, log_read_bytes);
    if (!runs) return fail(runs.error());
    for (const shared_bytes& run : *runs) {
        at = next(at);
        auto header = read_run_header(run.view);
        if (!header || header->end - 1 <= after.at(header->origin)) continue;
        auto decoded = decode_run(*header, run.view);
        if (!decoded) return fail(decoded.error());
        const std::string member = engine.member_of(header->origin);
        for (change_view& change : (*decoded)->changes) {
            if (is_device_name(member)) change.stamp = arrivals.of_run_before(at, engine);
            if (change.end - 1 > after.at(header->origin)) take(member, header->origin, change);
        }
    }
    return at;
}

hlc arrival_times::of_run_before(log_index end, engine_port& engine) {
    if (from_ < end && end <= until_) return had_;
    std::vector<time_mark> marked = engine.marks().read(end, 1).value_or(std::vector<time_mark>());
    from_ = previous(end);
    until_ = marked.empty() ? engine.log().end() : marked.front().at;
    had_ = hlc::at_ms(marked.empty() ? engine.wall_ms() : marked.front().wall_ms);
    return had_;
}

} // namespace weft
