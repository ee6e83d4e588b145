#include "server/editors/stored_document.hpp"

#include "base/limits.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "replica/member/engine_port.hpp"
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

// Operations from different members may reach the disk in any order, so each has its own wait.
void when_all_durable(const std::shared_ptr<engine_port>& port, std::vector<dot> writes,
                      const std::function<void(const result<void>&)>& done) {
    if (writes.empty()) return done({});
    const dot one = writes.back();
    writes.pop_back();
    port->when_durable({one, one.counter + 1, {}},
                       [weak = std::weak_ptr(port), writes, done](const result<void>& how) {
                           auto open = weak.lock();
                           if (!open) return done(fail(errc::closed, "the area is closed"));
                           how ? when_all_durable(open, writes, done) : done(how);
                       });
}

// The last part is the shortest. It comes first, and the removes next, because a change that is nearly full
// takes one more value of any size, and nothing else.
result<void> put_update(map_handle document, const std::string& name, byte_view update,
                        const std::vector<std::string>& removed) {
    const std::size_t last = (update.size() - 1) / limits::value_bytes_max;
    auto put = [&](std::size_t part) {
        const byte_view rest = update.subspan(part * limits::value_bytes_max);
        return document.put(
            last == 0 ? name : name + "." + std::to_string(part),
            value::of_bytes(rest.first(std::min(limits::value_bytes_max, rest.size()))));
    };
    result<void> done = put(last);
    for (auto field = removed.begin(); done && field != removed.end(); ++field)
        done = document.remove_field(*field);
    for (std::size_t part = 0; done && part < last; ++part) done = put(part);
    return done;
}

} // namespace

// Calls `visit` with the document's updates, while nothing changes.
template <class Visit>
result<void> stored_document::read_updates(Visit visit) {
    result<void> found;
    auto read = area_.read([&](const keyspace& state) {
        auto all = yjs_updates_at(state, key_);
        if (!all) {
            found = fail(all.error());
            return;
        }
        has_mark_ = has_yjs_history(state, key_);
        had_mark_ = has_mark_ || (had_mark_ && all->empty());
        visit(*all);
    });
    return read ? found : read;
}

yjs::deleted_content stored_document::deletions() const {
    return marks_history_ || had_mark_ ? yjs::deleted_content::keep : yjs::deleted_content::drop;
}

result<stored_document::difference> stored_document::follow() {
    known_updates unread;
    std::vector<bytes> updates; // of those, in their order
    bool begins_anew = is_ahead_;
    auto read = read_updates([&](const std::map<std::string_view, yjs_fields>& all) {
        begins_anew = begins_anew || std::ranges::any_of(known_, [&](const auto& one) {
                          auto there = all.find(one.first);
                          return there == all.end() || there->second.written != one.second.written;
                      });
        for (const auto& [name, one] : all) {
            if (!begins_anew && known_.contains(name)) continue;
            newest_stamp_ = std::max(newest_stamp_, one.stamp);
            updates.push_back(one.joined());
            unread.emplace(name, known_update{updates.back().size(), one.written, one.last_write});
        }
    });
    auto memory = read ? claim_yjs_memory(updates, yjs_work::store) : fail(read.error());
    is_ahead_ = !memory;
    if (!memory) return fail(memory.error());
    const known_updates before = begins_anew ? std::exchange(known_, {}) : known_updates();
    if (begins_anew) bytes_ = 0;
    if (!unread.empty()) last_change_.reset();
    yjs::store found;
    for (auto update = updates.begin(); auto& [name, one] : unread) {
        auto parsed = yjs::store::parse(std::exchange(*update++, {}));
        one.is_valid = parsed.has_value();
        if (parsed) {
            found.add(std::move(*parsed));
            bytes_ += one.size;
        } else if (!before.contains(name)) {
            on_event_({severity::warning, "editors.bad_field",
                       "editors do not get the field '" + name + "' of " + shown_key() + ": " +
                           parsed.error().detail});
        }
    }
    known_.merge(unread);
    const bool has_lost = begins_anew && !found.news_in(outline_).empty();
    yjs::store found_outline;
    found_outline.add_outline(found);
    difference out{*memory, outline_.news_in(std::move(found)), has_lost};
    out.news.compact(deletions());
    if (begins_anew) outline_ = {};
    outline_.add_outline(found_outline);
    return out;
}

result<stored_document::loaded> stored_document::load(const std::vector<bytes>& updates) const {
    auto memory = claim_yjs_memory(updates, yjs_work::store);
    if (!memory) return fail(memory.error());
    loaded out{*memory, yjs_store_of(updates)};
    out.all.compact(deletions());
    return out;
}

result<stored_document::loaded> stored_document::content(bytes with_update) {
    std::vector<bytes> updates;
    auto read = read_updates([&](const auto& all) {
        for (const auto& [name, one] : all) updates.push_back(one.joined());
    });
    if (!read) return fail(read.error());
    updates.push_back(unwritten_.encode());
    if (!with_update.empty()) updates.push_back(std::move(with_update));
    return load(updates);
}

// The log reaches the disk in order, so the newest change stands for all.
void stored_document::when_durable(std::function<void(const result<void>&)> done) const {
    constexpr std::int64_t disk_ms_max = 60'000;
    if (last_change_) return last_change_->when(ack_level::disk(), disk_ms_max, std::move(done));
    version_vector newest;
    for (const auto& [name, one] : known_)
        newest.advance(one.last_write.replica, one.last_write.counter);
    std::vector<dot> writes;
    for (const auto& one : newest.entries()) writes.push_back({one.replica, one.counter});
    when_all_durable(engine_port::of(area_).shared(), writes, done);
}

// A deletion is always taken: members that were cut off may together have made the document too large.
result<bool> stored_document::take(yjs::store update) {
    if (is_ahead_) return fail(errc::outdated, "the document must be read again");
    yjs::store news = outline_.news_in(std::move(update));
    if (news.empty()) return false;
    bytes encoded = news.encode();
    std::size_t size = bytes_ + encoded.size();
    if (size > limits::editor_document_bytes_max && news.has_items()) {
        auto grown = content(std::move(encoded));
        if (!grown) return fail(grown.error());
        size = grown->all.encode().size();
        if (size > limits::editor_document_bytes_max)
            return fail(errc::over_limit,
                        "the document would have more than " +
                            std::to_string(limits::editor_document_bytes_max >> 20U) +
                            (deletions() == yjs::deleted_content::keep
                                 ? " MiB with its history: go on in a new document"
                                 : " MiB: store large files as attachments"));
        replaces_all_ = true;
    }
    bytes_ = size;
    outline_.add_outline(news);
    may_shrink_ = may_shrink_ || news.has_deletions() || !has_written_;
    unwritten_.add(std::move(news));
    return true;
}

result<yjs::store> stored_document::write() {
    if (unwritten_.empty()) return yjs::store();
    const auto whole =
        std::exchange(replaces_all_, false) ? std::optional(content()) : std::nullopt;
    yjs::store update = std::exchange(unwritten_, {});
    update.compact(deletions());
    auto written = whole && *whole ? replace(valid_updates(), (*whole)->all.encode())
                                   : replace({}, update.encode());
    is_ahead_ = !written;
    if (!written) return fail(written.error());
    has_written_ = true;
    if (known_.size() > limits::editor_updates_max) merge();
    return update;
}

// All members get the merged document again, so the gain must be worth that. Two members that merge at once
// double it, so only the last writer does.
void stored_document::shrink(bool is_closing) {
    if (!has_written_ || own_stamp_ < newest_stamp_) return;
    const std::size_t gain_bytes = is_closing ? std::max<std::size_t>(bytes_ / 8, 1U << 10U)
                                              : std::max<std::size_t>(bytes_ / 2, 32U << 10U);
    const bool is_due = std::exchange(may_shrink_, false) || is_closing;
    if (!is_due || is_ahead_ || bytes_ < gain_bytes) return;
    auto whole = content();
    if (!whole) return;
    if (const bytes merged = whole->all.encode(); merged.size() + gain_bytes < bytes_)
        (void)replace(valid_updates(), merged);
}

void stored_document::report_gaps() const {
    on_event_({severity::warning, "editors.hidden_edits",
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
    const yjs::deleted_content encoded_with = deletions();
    const caller_acknowledges later;
    auto made = area_.transact([&](transaction& t) -> result<void> {
        std::vector<std::string> fields;
        std::size_t unchanged = 0;
        auto done = old.empty() ? result<void>() : read_updates([&](const auto& all) {
            for (const auto& [which, one] : all) {
                auto known = old.find(which);
                if (known == old.end() || known->second.written != one.written) continue;
                fields.insert(fields.end(), one.names.begin(), one.names.end());
                ++unchanged;
            }
        });
        if (done && (unchanged < old.size() || deletions() != encoded_with))
            return fail(errc::outdated, "the document was changed meanwhile");
        if (done && encoded_with == yjs::deleted_content::keep && !has_mark_)
            done = t.map(key_).put(yjs_history_field, value(true));
        if (done) done = put_update(t.map(key_), name, update, fields);
        if (!done) return done;
        return read_updates([&](const auto& all) {
            if (auto own = all.find(name); own != all.end())
                fresh = {update.size(), own->second.written, own->second.last_write};
        });
    });
    if (!made) return fail(made.error());
    own_stamp_ = made->stamp();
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
    while (chosen.size() > 1) {
        std::vector<bytes> updates;
        (void)read_updates([&](const auto& all) {
            for (const auto& [name, one] : all) {
                if (chosen.contains(name)) updates.push_back(one.joined());
            }
        });
        const auto merged = load(updates);
        if (!merged) return;
        const bytes update = merged->all.encode();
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
