// How an attachment_keeper frees the parts that no entry needs.
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

// An empty file of an area. It says that collected entries have come, and no search has followed yet.
constexpr std::string_view owed_search_file = "search.weft";

std::set<part_id> listed_parts(const keyspace& state, const std::string& area) {
    std::set<part_id> out;
    for_each_attachment_entry(state, "", [&](const attachment_entry& one) {
        for (std::size_t i = 0; i < one.parts.size(); ++i) out.insert(one.part(area, i));
        return true;
    });
    return out;
}

// A power cut could take back the deletion that the search has relied on, but not the erasing. A full disk
// syncs nothing until something is erased.
bool must_sync_before_erasing(core& locked, const reference_search& search) {
    version_vector needed = locked.data.history.seen();
    needed.meet(search.seen()); // a release may have dropped changes since
    const durability& disk = locked.data.durability;
    return !disk.durable().covers(needed) && !disk.is_stuck();
}

} // namespace

void attachment_keeper::note_archived(const std::string& area, const attachment_entry& entry) {
    for (std::size_t i = 0; i < entry.parts.size(); ++i) archive_.parts.insert(entry.part(area, i));
}

bool attachment_keeper::awaits_archive(const std::string& area,
                                       const attachment_entry& entry) const {
    for (std::size_t i = 0; i < entry.parts.size() && !member_.options().archive.url.empty(); ++i) {
        if (!archive_.parts.contains(entry.part(area, i))) return is_here(area, entry);
    }
    return false;
}

// Begins a search unless one is under way. After a reset, void changes may have been written again.
std::optional<reference_search>
attachment_keeper::finished_search(core& locked, const std::vector<attachment_entry>& collected) {
    auto& search = erasing_[locked.basics.options.area].search;
    if (!search || search->base() != locked.data.history.base())
        search.emplace(locked.state(), locked.data.history.seen(), locked.data.history.base(),
                       collected);
    if (search->is_done()) return std::exchange(search, std::nullopt);
    tick_soon();
    return std::nullopt;
}

bool attachment_keeper::owes_search(driver& engine) {
    std::optional<bool>& is_owed = erasing_[engine.area()].is_owed;
    if (!is_owed) is_owed = engine.files().open(owed_search_file).has_value();
    return *is_owed;
}

// If that fails, the next call tries again.
void attachment_keeper::note_owed_search(driver& engine, bool is_owed) {
    if (owes_search(engine) == is_owed) return;
    erasing_[engine.area()].is_owed.reset();
    is_owed ? (void)engine.files().create(owed_search_file)
            : (void)engine.files().remove(owed_search_file);
}

void attachment_keeper::search_references() {
    for (auto& [area, its] : erasing_) {
        if (!its.search || its.search->is_done()) continue;
        its.search->step();
        if (its.search->is_done()) its.not_before = next_note_ = member_.now();
        return tick_soon();
    }
}

// A value here may name what the collector has found unused, because it was written concurrently. Such an
// entry is revived. False if this has to be tried again later: a void change may name it, too, the archive
// lacks it, or the log is not synced. An entry that was collected at once has no `unused_ms`, and does not
// wait for the archive.
bool attachment_keeper::erase_collected(core& locked,
                                        const std::vector<attachment_entry>& collected,
                                        bool are_new, std::vector<catalogue_write>& revivals) {
    if (collected.empty()) return true;
    if (pins_.use_count() > 1 || locked.links.forks.void_changes() > 0) return false;
    const std::string& area = locked.basics.options.area;
    if (member_.now() < erasing_[area].not_before) return false;
    std::set<part_id> listed = listed_parts(locked.state(), area);
    // This reads the whole area, so the many changes of one large collection share a few turns.
    erasing_[area].not_before = member_.now().after_ms(std::ssize(listed) / 2'000 * 200);
    bool is_done = true;
    for (const attachment_entry& one : collected) {
        if (!one.unused_ms || !awaits_archive(area, one)) continue;
        is_done = false;
        archive_.to_copy[area].insert_or_assign(one.sha256, one);
        for (std::size_t i = 0; i < one.parts.size(); ++i) listed.insert(one.part(area, i));
    }
    std::set<part_id> unused;
    for (const attachment_entry& one : collected) {
        for (std::size_t i = 0; i < one.parts.size(); ++i) {
            if (part_id part = one.part(area, i); store_.has(part) && !listed.contains(part))
                unused.insert(part);
        }
    }
    if (unused.empty() && !are_new) return is_done;
    std::optional<reference_search> search = finished_search(locked, collected);
    if (!search) return false;
    for (const attachment_entry& one : collected) {
        const std::optional<bool> is_named = search->finds(one);
        if (is_named == false) continue;
        for (std::size_t i = 0; i < one.parts.size(); ++i) unused.erase(one.part(area, i));
        if (!is_named) {
            is_done = false;
            continue;
        }
        // Members ask a device only for the files that it has attached.
        if (member_.options().is_device() && is_here(area, one) && !one.keys.empty()) {
            std::ranges::move(writes_of_attaching(one, member_.options().name, one.keys.front()),
                              std::back_inserter(revivals));
        } else {
            revivals.push_back(write_of_parts(one));
        }
    }
    if (unused.empty()) return is_done;
    if (must_sync_before_erasing(locked, *search)) {
        locked.data.durability.ask_for_sync();
        locked.basics.step.again();
        // A new search would have newer changes, and never be durable under steady writes.
        erasing_[area].search = std::move(search);
        const instant soon = erasing_[area].not_before.after_ms(limits::sync_interval_ms);
        next_note_ = unnoted_.empty() ? soon : std::min(next_note_, soon);
        unnoted_.try_emplace(area);
        return false;
    }
    store_.erase_these(unused, [this, area](const result<void>&) { read_again(area); });
    return is_done;
}

bool attachment_keeper::is_erasing(const std::string& area) const {
    const auto found = erasing_.find(area);
    return found != erasing_.end() && found->second.search;
}

void attachment_keeper::resume_erasing() {
    next_note_ = member_.now();
    tick();
}

// A reset keeps the parts of changes that it has made void.
void attachment_keeper::erase_unlisted(driver& engine, std::uint64_t before_ms,
                                       part_store::answer<std::vector<found_part_file>> done) {
    if (!store_.has_folder()) return done({});
    if (pins_.use_count() > 1)
        return done(fail(errc::outdated, "a file is being attached: try again"));
    std::set<part_id> kept;
    const bool has_void = engine.with_core([&](core& c) {
        auto keep = [&](const attachment_entry& one) {
            for (std::size_t i = 0; i < one.parts.size(); ++i)
                kept.insert(one.part(engine.area(), i));
            return true;
        };
        for_each_attachment_entry(c.state(), "", keep, collected_entries::included);
        return c.links.forks.void_changes() > 0;
    });
    if (has_void) return done({});
    store_.erase_others(engine.area(), kept, before_ms,
                        [this, area = engine.area(), done = std::move(done)](const auto& found) {
                            if (found && !found->empty()) read_again(area);
                            done(found);
                        });
}

} // namespace weft
