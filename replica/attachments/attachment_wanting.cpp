// Which of the missing files an attachment_keeper fetches.
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/attachment_marks.hpp"

#include <algorithm>

namespace weft {

// A deleted photo must not spread to devices. The keys that an entry lists are searched first, and then the
// whole area. That waits until the device has caught up, because the deletion may be yet to come.
void attachment_keeper::want_missing(core& locked, const std::vector<attachment_entry>& missing) {
    const engine_options& options = locked.basics.options;
    const std::string& area = options.area;
    const bool is_behind = std::ranges::any_of(locked.links.sessions, [&](const auto& e) {
        return e.second.open && !e.second.stands_still() &&
               !locked.applied().covers(e.second.greeting.their_start);
    });
    std::map<std::string, std::set<std::string>> named; // by key
    bool is_search_owed = false;
    auto is_named_elsewhere = [&](const attachment_entry& one) {
        named_files& all = unnamed_.named[area];
        if (!is_behind && !all.refresh(locked.state(), locked.data.history.seen(), member_.now()))
            is_search_owed = true;
        if (all.is_searching()) tick_soon();
        return all.has(one.sha256);
    };
    auto is_named = [&](const attachment_entry& one) {
        if (is_behind && (is_unnamed(area, one.sha256) || !fetcher_.wants(area, one.sha256)))
            return false;
        return std::ranges::any_of(keys_with_copies(locked.state(), one),
                                   [&](const std::string& key) {
                                       auto [at, is_new] = named.try_emplace(key);
                                       if (is_new && !locked.state().is_hidden(key))
                                           add_referenced_hashes(locked.state(), key, at->second);
                                       return at->second.contains(one.sha256);
                                   }) ||
               is_named_elsewhere(one);
    };
    for (const attachment_entry& one : missing) {
        auto reads_it = [&](const reading& waiting) { return waiting.entry->sha256 == one.sha256; };
        const bool is_wanted =
            !options.attachments_on_demand && (!options.is_device() || is_named(one));
        if (!is_wanted && !options.attachments_on_demand)
            note_unnamed(area, one.sha256, !is_behind && !is_search_owed);
        if (is_wanted) {
            unnamed_.unsearched.erase({area, one.sha256});
            if (is_unnamed(area, one.sha256)) unnamed_.hashes[area].erase(one.sha256);
            fetcher_.want(area, one);
        } else if (!options.attachments_on_demand &&
                   unnamed_.hashes[area].insert(one.sha256).second &&
                   std::ranges::none_of(readers_, reads_it)) {
            fetcher_.drop(area, one.sha256);
        } else {
            fetcher_.want(area, one, 0, 0); // only what readers have asked for
        }
    }
    if (is_search_owed || (is_behind && options.is_device() && !missing.empty()))
        on_area_changed(area);
}

// One search is enough, or a device whose area keeps changing would never be idle.
void attachment_keeper::note_unnamed(const std::string& area, const std::string& sha256,
                                     bool is_searched) {
    const named_files& all = unnamed_.named[area];
    const auto known = unnamed_.unsearched.find({area, sha256});
    if (known != unnamed_.unsearched.end()) {
        if (is_searched || all.has_finished(known->second)) unnamed_.unsearched.erase(known);
    } else if (!is_searched && !is_unnamed(area, sha256)) {
        unnamed_.unsearched[{area, sha256}] = all.next_search();
    }
}

void attachment_keeper::want_no_more(const std::string& area, const std::string& sha256) {
    unnamed_.unsearched.erase({area, sha256});
    fetcher_.drop(area, sha256);
    if (is_unnamed(area, sha256)) unnamed_.hashes[area].erase(sha256);
}

void attachment_keeper::want_for(const reading& what) {
    if (cache_) cache_->on_read(what.area, what.entry);
    const std::size_t end = std::min(what.index + 2, what.entry->parts.size());
    for (std::size_t i = what.index; i < end; ++i) {
        const part_id part = what.entry->part(what.area, i);
        if (store_.has(part) ||
            (fetcher_.wants(part) && fetcher_.wants(what.area, what.entry->sha256)))
            continue;
        follow_member();
        fetcher_.want(what.area, *what.entry, i, end);
        unread_[what.area].hashes.insert(what.entry->sha256); // the reader's entry may be old
        return tick_soon();
    }
}

bool attachment_keeper::is_unnamed(const std::string& area, const std::string& sha256) const {
    auto found = unnamed_.hashes.find(area);
    return found != unnamed_.hashes.end() && found->second.contains(sha256);
}

// A record can name its file later than the table lists it, and can be deleted while the file is under way.
void attachment_keeper::on_area_changed(const std::string& area) {
    auto found = unnamed_.hashes.find(area);
    const bool may_lack =
        !fetcher_.empty() || (found != unnamed_.hashes.end() && !found->second.empty());
    if (may_lack && unnamed_.changed_areas.insert(area).second) tick_soon();
}

// Gives when it has to be called again. The more files are missing, the rarer the look.
instant attachment_keeper::look_at_changed_areas(instant now) {
    constexpr std::int64_t look_ms_min = 50;
    for (auto& [area, all] : unnamed_.named) {
        all.step(now);
        if (all.is_searching()) tick_soon();
    }
    if (unnamed_.changed_areas.empty()) return instant::never();
    if (now < unnamed_.next_look) return unnamed_.next_look;
    unnamed_.next_look = now.after_ms(look_ms_min);
    for (const std::string& area : std::exchange(unnamed_.changed_areas, {})) {
        std::set<std::string> missing = unnamed_.hashes[area];
        std::ranges::move(fetcher_.wanted_in(area), std::inserter(missing, missing.end()));
        unnamed_.next_look = unnamed_.next_look.after_ms(std::ssize(missing) / 4);
        if (!missing.empty()) unread_[area].hashes.merge(missing);
    }
    return unnamed_.next_look;
}

} // namespace weft
