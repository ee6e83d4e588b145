#include "recovery/archive/run_tree.hpp"

#include <algorithm>
#include <utility>

namespace weft {

result<std::vector<pack_name>> list_packs(object_store& store, replica_id origin,
                                          std::uint64_t after) {
    auto names =
        store.list(std::string(runs_prefix) + to_string(origin) + '/', packs_after(origin, after));
    if (!names) return fail(names.error());
    std::vector<pack_name> out;
    for (const stored_object& one : *names) {
        auto pack = parse_pack_name(one.name);
        if (pack && pack->end - 1 > after) out.push_back(*pack);
    }
    return out;
}

result<std::vector<shared_bytes>> runs_in_pack(object_store& store, const pack_name& name) {
    auto content = store.get(to_string(name), 0, UINT32_MAX);
    return content ? unpack(name, std::move(*content)) : fail(content.error());
}

result<run_tree> run_tree::read(object_store& store, replica_id origin, std::uint64_t after,
                                std::uint64_t last) {
    constexpr int listings_max = 5;
    run_tree out;
    std::map<run_end, run_end> previous;
    bool lists = true;
    for (int i = 0; i < listings_max && std::exchange(lists, false); ++i) {
        auto names = list_packs(store, origin, after);
        if (!names) return fail(names.error());
        for (const pack_name& name : *names) {
            if (name.first > last || out.packs_.contains(name)) continue;
            auto runs = runs_in_pack(store, name);
            if (!runs && runs.error().code == errc::not_found) { // it was merged with others
                lists = true;
                continue;
            }
            if (!runs && runs.error().code != errc::log_damaged) return fail(runs.error());
            std::vector<run_end>& ends = out.packs_[name];
            for (const shared_bytes& run : runs.value_or(std::vector<shared_bytes>())) {
                run_header header = *read_run_header(run.view);
                ends.push_back({header.end - 1, hash_of(run.view)});
                previous[ends.back()] = {header.first - 1, header.previous};
                out.oldest_ms_ = std::min(out.oldest_ms_, header.oldest.ms());
            }
        }
    }
    for (const auto& [run, before] : previous) out.add(run, before);
    return out;
}

// Runs come in the order of their counters, so the previous one is known by now if a pack has it.
void run_tree::add(run_end run, run_end previous) {
    auto [parent, is_first] = chain_of_.try_emplace(previous, chains_.size());
    if (is_first) chains_.push_back({std::nullopt, previous});
    std::size_t in = parent->second;
    if (chains_[in].tip != previous) {
        in = chains_.size();
        chains_.push_back({previous, run});
    }
    chains_[in].tip = run;
    chain_of_[run] = in;
}

bool run_tree::descends(run_end later, run_end earlier) const {
    if (later == earlier) return true;
    if (!knows(later) || !knows(earlier)) return false;
    std::optional<run_end> at = later;
    while (at && chain_of_.at(*at) != chain_of_.at(earlier)) at = chains_[chain_of_.at(*at)].parent;
    return at && at->counter >= earlier.counter;
}

std::optional<run_end> run_tree::find(run_hash hash) const {
    for (const auto& [run, in] : chain_of_) {
        if (run.hash == hash) return run;
    }
    return std::nullopt;
}

} // namespace weft
