#include "server/editors/stored_document.hpp"

#include "base/limits.hpp"
#include "find/yjs_fields.hpp"
#include "server/editors/limits.hpp"

#include <algorithm>
#include <random>
#include <utility>

namespace weft {
namespace {

// A merge is one change, and one digit numbers its fields.
static_assert(limits::editor_document_bytes_max + limits::value_bytes_max <=
              limits::change_bytes_max);
static_assert(limits::change_bytes_max <= 10 * limits::value_bytes_max);

std::string new_update_name() {
    thread_local std::random_device chance;
    return std::string(yjs_field_prefix) + to_hex(std::uint64_t{chance()} << 32U | chance());
}

// Calls `visit` with the document's updates, while nothing changes.
template <class Visit>
result<void> read_updates(const replica& area, const std::string& key, Visit visit) {
    result<void> found;
    auto read = area.read([&](const keyspace& state) {
        auto all = yjs_updates_at(state, key);
        if (all) visit(*all);
        if (!all) found = fail(all.error());
    });
    return read ? found : read;
}

} // namespace

result<stored_document::difference> stored_document::follow() {
    std::map<std::string, std::pair<std::uint64_t, bytes>>
        unread; // when it was written, and the update
    bool begins_anew = is_ahead_;
    auto read = read_updates(area_, key_, [&](const std::map<std::string_view, yjs_fields>& all) {
        begins_anew = begins_anew || std::ranges::any_of(known_, [&](const auto& one) {
                          auto there = all.find(one.first);
                          return there == all.end() || there->second.written != one.second.written;
                      });
        for (const auto& [name, one] : all) {
            if (begins_anew || !known_.contains(name))
                unread.emplace(name, std::pair(one.written, one.joined()));
        }
    });
    if (!read) return fail(read.error());
    const known_updates before = begins_anew ? std::exchange(known_, {}) : known_updates();
    if (begins_anew) bytes_ = 0;
    yjs::store found;
    for (const auto& [name, one] : unread) {
        auto parsed = yjs::store::parse(one.second);
        known_[name] = {one.second.size(), one.first, parsed.has_value()};
        if (parsed) {
            found.add(*parsed);
            bytes_ += one.second.size();
        } else if (!before.contains(name)) {
            on_event_({severity::warning, "editors.bad_field",
                       "editors do not get the field '" + name + "' of " + shown_key() + ": " +
                           parsed.error().detail});
        }
    }
    difference out{outline_.news_in(found), begins_anew && !found.news_in(outline_).empty()};
    if (begins_anew) outline_ = {};
    outline_.add_outline(found);
    is_ahead_ = false;
    return out;
}

result<yjs::store> stored_document::content() const {
    std::vector<bytes> updates;
    auto read = read_updates(area_, key_, [&](const auto& all) {
        for (const auto& [name, one] : all) updates.push_back(one.joined());
    });
    if (!read) return fail(read.error());
    yjs::store out = yjs_store_of(updates);
    out.add(unwritten_);
    return out;
}

// A deletion is always taken: members that were cut off may together have made the document too large.
result<bool> stored_document::take(const yjs::store& update) {
    const yjs::store news = outline_.news_in(update);
    if (news.empty()) return false;
    std::size_t size = bytes_ + news.encode().size();
    if (size > limits::editor_document_bytes_max && news.has_items()) {
        auto all = content();
        if (!all) return fail(all.error());
        all->add(news);
        size = all->encode().size();
        if (size > limits::editor_document_bytes_max)
            return fail(errc::over_limit,
                        "the document would have more than " +
                            std::to_string(limits::editor_document_bytes_max >> 20U) +
                            " MiB: store large files as attachments");
        replaces_all_ = true;
    }
    bytes_ = size;
    outline_.add_outline(news);
    unwritten_.add(news);
    may_shrink_ = may_shrink_ || news.has_deletions();
    return true;
}

result<bytes> stored_document::write() {
    if (unwritten_.empty()) return bytes();
    const auto all = std::exchange(replaces_all_, false) ? std::optional(content()) : std::nullopt;
    bytes update = std::exchange(unwritten_, {}).encode();
    auto written = all && *all ? replace(valid_updates(), (*all)->encode()) : replace({}, update);
    is_ahead_ = !written;
    if (!written) return fail(written.error());
    if (known_.size() > limits::editor_updates_max) merge();
    return update;
}

void stored_document::shrink() {
    constexpr std::size_t worth_bytes_min = 64U << 10U;
    if (!std::exchange(may_shrink_, false) || is_ahead_ || bytes_ < worth_bytes_min) return;
    auto all = content();
    if (!all) return;
    if (const bytes merged = all->encode(); 2 * merged.size() < bytes_)
        (void)replace(valid_updates(), merged);
}

void stored_document::report_gaps() const {
    if (auto all = content(); all && all->has_gaps())
        on_event_(
            {severity::warning, "editors.hidden_edits",
             "editors do not show all of " + shown_key() + ": " + std::string(yjs_gaps_text)});
}

std::string stored_document::shown_key() const {
    return "'" + key_ + "'" +
           (area_.area_name().empty() ? "" : " in area '" + area_.area_name() + "'");
}

// `update` has all that `old` has. outdated if somebody has changed one of those meanwhile.
result<void> stored_document::replace(const known_updates& old, byte_view update) {
    const std::string name = new_update_name();
    known_update fresh{update.size()};
    auto made = area_.transact([&](transaction& t) -> result<void> {
        std::vector<std::string> fields;
        std::size_t unchanged = 0;
        auto done = old.empty() ? result<void>() : read_updates(area_, key_, [&](const auto& all) {
            for (const auto& [which, one] : all) {
                auto known = old.find(which);
                if (known == old.end() || known->second.written != one.written) continue;
                fields.insert(fields.end(), one.names.begin(), one.names.end());
                ++unchanged;
            }
        });
        if (done && unchanged < old.size())
            return fail(errc::outdated, "the document was changed meanwhile");
        map_handle document = t.map(key_);
        for (std::size_t at = 0; done && at < update.size(); at += limits::value_bytes_max) {
            byte_view part =
                update.subspan(at, std::min(limits::value_bytes_max, update.size() - at));
            done = document.put(part.size() == update.size()
                                    ? name
                                    : name + "." + std::to_string(at / limits::value_bytes_max),
                                value::of_bytes(part));
        }
        for (auto field = fields.begin(); done && field != fields.end(); ++field)
            done = document.remove_field(*field);
        if (!done) return done;
        return read_updates(area_, key_, [&](const auto& all) {
            if (auto own = all.find(name); own != all.end()) fresh.written = own->second.written;
        });
    });
    if (!made) return fail(made.error());
    last_change_ = std::move(*made);
    for (const auto& [which, one] : old) known_.erase(which);
    known_[name] = fresh;
    bytes_ = 0;
    for (const auto& [which, one] : known_) bytes_ += one.is_valid ? one.size : 0;
    return {};
}

stored_document::known_updates stored_document::valid_updates() const {
    known_updates out = known_;
    std::erase_if(out, [](const auto& one) { return !one.second.is_valid; });
    return out;
}

// An update stays while it is larger than all smaller ones together. So each byte is written again only a
// logarithmic number of times.
stored_document::known_updates stored_document::updates_to_merge() const {
    known_updates out = valid_updates();
    for (std::size_t all_bytes = bytes_; !out.empty();) {
        auto largest =
            std::ranges::max_element(out, {}, [](const auto& one) { return one.second.size; });
        if (2 * largest->second.size <= all_bytes &&
            all_bytes <= 2 * limits::editor_document_bytes_max)
            break;
        all_bytes -= largest->second.size;
        out.erase(largest);
    }
    return out;
}

// If this fails, a later write tries again.
void stored_document::merge() {
    known_updates chosen = updates_to_merge();
    if (chosen.size() < limits::editor_updates_max / 2) return;
    std::map<std::string, bytes> updates;
    (void)read_updates(area_, key_, [&](const auto& all) {
        for (const auto& [name, one] : all) {
            if (chosen.contains(name)) updates.emplace(name, one.joined());
        }
    });
    while (chosen.size() > 1) {
        yjs::store merged;
        for (const auto& [name, one] : chosen)
            merged.add(yjs::store::parse(updates[name]).value_or(yjs::store()));
        const bytes update = merged.encode();
        if (update.size() <= limits::editor_document_bytes_max) {
            auto done = replace(chosen, update);
            if (done || done.error().code != errc::over_limit)
                return; // a device has smaller changes
        }
        for (std::size_t left_out = 0; !chosen.empty() && left_out <= update.size() / 2;) {
            auto largest = std::ranges::max_element(
                chosen, {}, [](const auto& one) { return one.second.size; });
            left_out += largest->second.size;
            chosen.erase(largest);
        }
    }
}

} // namespace weft
