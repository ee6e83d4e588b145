// How an attachment_keeper frees the parts that no entry needs.
#include "replica/areas/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

std::set<part_id> listed_parts(const keyspace& state, const std::string& area) {
    std::set<part_id> out;
    for_each_attachment_entry(state, "", [&](const attachment_entry& one) {
        for (std::size_t i = 0; i < one.parts.size(); ++i) out.insert(one.part(area, i));
        return true;
    });
    return out;
}

} // namespace

// A value here may name what the collector has found unused, because it was written concurrently. Such an
// entry is revived. False if this has to be tried again later: a void change may name it, too.
bool attachment_keeper::erase_collected(core& locked,
                                        const std::vector<attachment_entry>& collected,
                                        bool are_new, std::vector<catalogue_write>& revivals) {
    if (collected.empty()) return true;
    if (pins_.use_count() > 1 || locked.links.forks.void_changes() > 0) return false;
    const std::string& area = locked.basics.options.area;
    const std::set<part_id> listed = listed_parts(locked.state(), area);
    std::set<part_id> unused;
    for (const attachment_entry& one : collected) {
        for (std::size_t i = 0; i < one.parts.size(); ++i) {
            if (part_id part = one.part(area, i); store_.has(part) && !listed.contains(part))
                unused.insert(part);
        }
    }
    if (unused.empty() && !are_new) return true;
    const std::set<std::string> named = all_referenced_hashes(locked.state());
    for (const attachment_entry& one : collected) {
        if (!named.contains(one.sha256)) continue;
        // Members ask a device only for the files that it has attached.
        if (member_.options().is_device() && is_here(area, one) && !one.keys.empty()) {
            std::ranges::move(writes_of_attaching(one, member_.options().name, one.keys.front()),
                              std::back_inserter(revivals));
        } else {
            revivals.push_back(write_of_parts(one));
        }
        for (std::size_t i = 0; i < one.parts.size(); ++i) unused.erase(one.part(area, i));
    }
    if (!unused.empty())
        store_.erase_these(unused, [this, area](const result<void>&) { read_again(area); });
    return true;
}

// A reset keeps the parts of changes that it has made void.
void attachment_keeper::erase_unlisted(driver& engine, std::uint64_t before_ms) {
    engine.with_core([&](core& c) {
        if (!store_.has_folder() || pins_.use_count() > 1 || c.links.forks.void_changes() > 0)
            return;
        std::set<part_id> kept;
        auto keep = [&](const attachment_entry& one) {
            for (std::size_t i = 0; i < one.parts.size(); ++i)
                kept.insert(one.part(engine.area(), i));
            return true;
        };
        for_each_attachment_entry(c.state(), "", keep, collected_entries::included);
        store_.erase_others(
            engine.area(), kept, before_ms,
            [this, area = engine.area()](const result<void>&) { read_again(area); });
    });
}

} // namespace weft
