#include "recovery/archive/merge.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/expiry.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::size_t parcels_a_tier = 16;
constexpr std::uint64_t unpacked_bytes = 32U << 20U; // of parcels, at once
// The runs of these become one pack, which expires only as a whole.
constexpr std::uint64_t unpacked_ms = 7'200'000;
constexpr std::uint64_t merged_pack_bytes = 16U << 20U;
constexpr std::uint64_t merged_marks_bytes = 512U << 10U; // in memory each mark is a whole vector
// Expiry judges clocks by the times in the names of marks, so these must stay dense.
constexpr std::uint64_t merged_marks_ms = 86'400'000;
constexpr std::size_t merged_objects_min = 8; // of the newest ones
constexpr std::size_t merged_objects_max = 4'096;

std::string folder_of(const std::string& name) { return name.substr(0, name.rfind('/') + 1); }
// "areas/NAME/", or nothing.
std::string area_part_of(const std::string& name) {
    return name.substr(0, name.size() - name_in_area(name).size());
}

// ---- joining objects

// Consecutive runs of one origin.
class run_chain {
public:
    // False, and nothing changes, if the runs begin behind a gap or are of another history.
    bool add(const std::vector<shared_bytes>& more) {
        std::size_t known = 0;
        for (; known < more.size(); ++known) {
            auto there = hashes_.find(read_run_header(more[known].view)->first);
            if (there == hashes_.end()) break;
            if (there->second != hash_of(more[known].view)) return false;
        }
        if (known < more.size() && !runs_.empty()) {
            auto next = read_run_header(more[known].view);
            if (next->first != end_ || next->previous != hashes_.rbegin()->second) return false;
        }
        for (; known < more.size(); ++known) {
            auto header = read_run_header(more[known].view);
            hashes_[header->first] = hash_of(more[known].view);
            end_ = header->end;
            runs_.push_back(more[known]);
        }
        return true;
    }
    [[nodiscard]] const std::vector<shared_bytes>& runs() const { return runs_; }

private:
    std::vector<shared_bytes> runs_;
    std::map<std::uint64_t, run_hash> hashes_; // by the first op counter
    std::uint64_t end_ = 0;
};

void join_packs(const object_set& packs, object_set& into) {
    std::multimap<std::uint64_t, std::vector<shared_bytes>> by_first;
    for (const auto& [name, content] : packs) {
        pack_name which = *parse_pack_name(name_in_area(name));
        auto runs = unpack(which, content);
        if (runs) {
            by_first.emplace(which.first, std::move(*runs));
        } else {
            into.emplace(name, content);
        }
    }
    std::vector<run_chain> chains;
    for (const auto& [first, runs] : by_first) {
        auto chain = chains.rbegin();
        while (chain != chains.rend() && !chain->add(runs)) ++chain;
        if (chain == chains.rend()) chains.emplace_back().add(runs);
    }
    for (const run_chain& chain : chains) {
        bytes content;
        std::string name = to_string(pack(chain.runs(), content));
        into.insert_or_assign(area_part_of(packs.begin()->first) + name, std::move(content));
    }
}

void join_marks(const object_set& batches, object_set& into) {
    mark_batch all;
    for (const auto& [name, content] : batches) { // the newest is the last
        auto one = decode_mark_batch(content);
        if (!one) {
            into.emplace(name, content);
            continue;
        }
        all.member = std::move(one->member);
        all.others = std::move(one->others);
        std::ranges::move(one->marks, std::back_inserter(all.marks));
    }
    if (all.marks.empty()) return;
    std::ranges::stable_sort(all.marks, {},
                             [](const time_mark& one) { return std::pair(one.wall_ms, one.at); });
    all.marks.erase(std::ranges::unique(all.marks).begin(), all.marks.end());
    bytes content = encode(all);
    std::string name = to_string(name_of(all, content));
    into.insert_or_assign(area_part_of(batches.begin()->first) + name, std::move(content));
}

object_set joined_objects(object_set all) {
    object_set out;
    std::map<std::string, object_set> packs; // by folder
    std::map<std::string, object_set> marks;
    while (!all.empty()) {
        auto one = all.extract(all.begin());
        std::string_view inner = name_in_area(one.key());
        object_set& into = parse_pack_name(inner)         ? packs[folder_of(one.key())]
                           : parse_mark_batch_name(inner) ? marks[folder_of(one.key())]
                                                          : out;
        into.insert(std::move(one));
    }
    for (const auto& [folder, some] : packs) join_packs(some, out);
    for (const auto& [folder, some] : marks) join_marks(some, out);
    return out;
}

// A reader that knows no parcels must find each object after all that it stands for.
int write_rank(const std::string& name) {
    if (name.starts_with(marks_prefix)) return 3;
    if (name_in_area(name).starts_with(marks_prefix)) return 2;
    return name.starts_with(area_names_prefix) ? 1 : 0;
}

result<void> put_one_by_one(object_store& whole, const object_set& all) {
    std::multimap<int, const object_set::value_type*> by_rank;
    for (const auto& one : all) by_rank.emplace(write_rank(one.first), &one);
    for (const auto& [rank, one] : by_rank) {
        if (auto put = whole.put(one->first, one->second); !put) return fail(put.error());
    }
    return {};
}

// ---- what pays

struct merge_candidate {
    stored_object what;
    std::uint64_t stretch = 0; // only neighbours of one stretch are merged
};

// An object that cannot grow any more is merged with its neighbours at once. The newest ones wait until there
// are enough of them, and take in only what is not larger than they are together.
void plan_folder(const std::vector<merge_candidate>& all, std::uint64_t bytes_max,
                 std::vector<merge_step>& out) {
    auto is_small = [&](std::size_t i) { return all[i].what.size_bytes < bytes_max / 4; };
    for (std::size_t first = 0, end = 1; first < all.size(); first = end++) {
        if (!is_small(first)) continue;
        std::uint64_t sum = all[first].what.size_bytes;
        while (end < all.size() && is_small(end) && all[end].stretch == all[first].stretch &&
               end - first < merged_objects_max && sum + all[end].what.size_bytes <= bytes_max)
            sum += all[end++].what.size_bytes;
        bool is_newest = end == all.size();
        while (is_newest && first < end && 2 * all[first].what.size_bytes > sum)
            sum -= all[first++].what.size_bytes;
        if (end - first < (is_newest ? merged_objects_min : 2)) continue;
        merge_step& step = out.emplace_back();
        for (std::size_t i = first; i < end; ++i) step.objects.push_back(all[i].what.name);
    }
}

struct backed_up {
    std::uint64_t wall_ms = 0;
    version_vector state;
};

// Whether expiry may delete one of two neighbours, and keep the other. Also where runs are missing.
bool lie_apart(const std::string& earlier, const std::string& later,
               const std::vector<backed_up>& full) {
    if (auto a = parse_pack_name(earlier), b = parse_pack_name(later); a && b) {
        return b->first > a->end || std::ranges::any_of(full, [&](const backed_up& one) {
                   std::uint64_t has = one.state.at(a->origin);
                   return a->end - 1 <= has && has < b->end - 1;
               });
    }
    auto a = parse_mark_batch_name(earlier);
    auto b = parse_mark_batch_name(later);
    return !a || !b || a->last_ms / merged_marks_ms != b->last_ms / merged_marks_ms ||
           std::ranges::any_of(full, [&](const backed_up& one) {
               return a->last_ms < one.wall_ms && one.wall_ms <= b->last_ms;
           });
}

} // namespace

result<std::vector<merge_step>> plan_parcel_merges(object_store& whole, std::uint64_t now_ms,
                                                   std::uint64_t keep_ms) {
    auto all = whole.list(parcels_prefix); // the oldest first
    if (!all) return fail(all.error());
    std::vector<merge_step> unpacking;
    std::map<std::uint64_t, merge_step> tiers;
    std::uint64_t step_bytes = unpacked_bytes;
    std::uint64_t step_ms = 0;
    bool is_due = false;
    for (const stored_object& one : *all) {
        auto name = parse_parcel_name(one.name);
        if (!name) continue;
        is_due =
            is_due || std::max(now_ms, name->made_ms) - std::min(now_ms, name->made_ms) >= keep_ms;
        if (step_bytes >= unpacked_bytes || name->made_ms - step_ms >= unpacked_ms) {
            unpacking.emplace_back();
            step_ms = name->made_ms;
            step_bytes = 0;
        }
        step_bytes += one.size_bytes;
        unpacking.back().objects.push_back(one.name);
        merge_step& tier = tiers[name->merges];
        if (!tier.parcel) tier.parcel = parcel_name{name->made_ms, name->merges + 1};
        tier.objects.push_back(one.name);
    }
    if (is_due || unpacking.size() > 1) return unpacking;
    std::vector<merge_step> out;
    for (auto& [merges, tier] : tiers) {
        if (tier.objects.size() >= parcels_a_tier) out.push_back(std::move(tier));
    }
    return out;
}

result<std::vector<merge_step>> plan_merges(object_store& whole, const std::string& area) {
    auto store = open_area_objects(whole, area);
    auto backups = list_backups(*store);
    if (!backups) return fail(backups.error());
    std::vector<backed_up> full;
    for (const listed_backup& one : *backups) {
        if (one.what.state) full.push_back({one.what.moment.wall_ms, one.what.state->vector()});
    }
    auto expired = marked_objects(*store);
    if (!expired) return fail(expired.error());
    std::vector<merge_step> out;
    for (std::string_view prefix : {runs_prefix, marks_prefix}) {
        auto all = store->list(prefix);
        if (!all) return fail(all.error());
        std::map<std::string, std::vector<merge_candidate>> folders;
        for (stored_object& one : *all) {
            if (one.in_parcel || expired->contains(one.name)) continue;
            auto& before = folders[folder_of(one.name)];
            std::uint64_t stretch = before.empty() ? 0 : before.back().stretch;
            if (!before.empty() && lie_apart(before.back().what.name, one.name, full)) ++stretch;
            before.push_back({std::move(one), stretch});
        }
        for (const auto& [folder, some] : folders)
            plan_folder(some, prefix == runs_prefix ? merged_pack_bytes : merged_marks_bytes, out);
    }
    for (merge_step& step : out) {
        for (std::string& name : step.objects) name = name_in_whole(area, name);
    }
    return out;
}

result<std::vector<std::string>> merge_objects(object_store& whole, const merge_step& step) {
    object_set all;
    std::vector<std::string> read;
    for (const std::string& name : step.objects) {
        auto content = whole.get(name, 0, UINT32_MAX);
        errc why = content ? errc{} : content.error().code;
        if (!content && (why == errc::not_found || why == errc::log_damaged)) continue;
        if (!content) return fail(content.error());
        auto inside = name.starts_with(parcels_prefix) ? open_parcel(name, *content)
                                                       : object_set{{name, std::move(*content)}};
        if (!inside) continue;
        all.merge(*inside);
        read.push_back(name);
    }
    all = joined_objects(std::move(all));
    if (step.parcel && !all.empty()) {
        auto put = put_parcel(whole, all, step.parcel->made_ms, step.parcel->merges);
        if (!put) return fail(put.error());
        return read;
    }
    if (auto put = put_one_by_one(whole, all); !put) return fail(put.error());
    std::erase_if(read, [&](const std::string& name) { return all.contains(name); });
    return read;
}

result<void> unpack_parcels(object_store& whole, std::uint64_t before_ms) {
    auto steps = plan_parcel_merges(whole, 0, 0);
    if (!steps) return fail(steps.error());
    for (const merge_step& step : *steps) {
        if (parse_parcel_name(step.objects.front()).value_or(parcel_name{}).made_ms >= before_ms)
            break;
        auto needless = merge_objects(whole, step);
        if (!needless) return fail(needless.error());
        for (const std::string& name : *needless) {
            if (auto removed = whole.remove(name); !removed) return removed;
        }
    }
    return {};
}

} // namespace weft
