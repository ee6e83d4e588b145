#include "replica/attachments/attachment_keeper.hpp"

#include "base/reserved_key.hpp"
#include "base/shell_word.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/attachment_marks.hpp"
#include "transport/pieces/paced_line.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t tables_read_at_once = 8; // in one task of the loop
constexpr std::size_t notes_in_change_max = 1'000;
constexpr std::int64_t note_again_ms = 5'000;
constexpr std::int64_t crowded_pause_ms = 500; // while too many areas are open
constexpr std::int64_t proof_again_ms = 1'000;
constexpr std::int64_t proof_silence_ms = 30'000;
// The door numbers its links by itself.
constexpr std::uint64_t first_device_link = std::uint64_t{1} << 32U;

part_link_id link_of_member(session_id id) { return part_link_id{static_cast<std::uint32_t>(id)}; }
part_link_id link_of_device(session_id id) {
    return part_link_id{first_device_link + static_cast<std::uint32_t>(id)};
}

result<void> write_notes(core& of, std::uint64_t wall_ms, std::span<const catalogue_write> notes) {
    while (!notes.empty()) {
        auto some = notes.first(std::min(notes.size(), notes_in_change_max));
        auto made = of.data.changes.make(wall_ms, [&] {
            of.data.history.spends(); // a note leaves only when the file's entry is durable, too
            result<void> done;
            for (const catalogue_write& one : some) {
                if (done) done = of.data.changes.write_reserved(attachments_key, one);
            }
            return done;
        });
        if (!made) return made;
        notes = notes.subspan(some.size());
    }
    return {};
}

} // namespace

attachment_keeper::attachment_keeper(area_set& areas, driver& member, worker_maker make_worker)
    : areas_(areas), member_(member),
      store_(member.environment(), !member.options().listen_devices.empty(), std::move(make_worker),
             {.stored = [this](const part_id& part) { on_stored(part); },
              .lost = [this](const part_id& part, const error& why) { on_lost(part, why); }}),
      fetcher_(member.environment(), store_, links_, member.options().is_device(),
               {.complete =
                    [this](const std::string& area, const std::string& sha256) {
                        unread_[area].hashes.insert(sha256);
                        tick_soon();
                    },
                .has_work = [this] { tick_soon(); }}) {}

void attachment_keeper::start() {
    giver_.emplace(store_, links_, [weak = weak_from_this()] {
        if (auto self = weak.lock()) self->tick_soon();
    });
    if (std::uint64_t budget_bytes = member_.options().attachment_cache_bytes; budget_bytes > 0) {
        auto dropped = [this](const attachment_cache::file_name& file) {
            unread_[file.first].hashes.insert(file.second); // so the totals of a closed area follow
            tick_soon();
        };
        cache_.emplace(member_.environment(), store_, links_, budget_bytes,
                       attachment_cache::listener{dropped, [this] { tick_soon(); }});
    }
    if (auto listed = store_.start(); !listed) {
        member_.environment().events.on({severity::error, "attachment.not_stored",
                                         "attachments cannot be read: " + listed.error().detail});
    }
    if (member_.with_core([](core& c) { return c.data.history.has_attachment_news(); }))
        look_at("");
}

void attachment_keeper::stop() {
    is_stopped_ = true;
    timer_.reset();
    fetcher_.clear();
    for (const auto& [id, link] : std::exchange(links_, {})) giver_->remove_link(id);
    store_.stop();
    for (const reading& one : std::exchange(readers_, {}))
        one.done(fail(errc::closed, "the replica is closed"));
}

// ---- links

void attachment_keeper::add_link(part_link_id id, part_link link,
                                 std::function<paced_line*()> line) {
    link.send = [line](part_frame frame, std::function<void()> left) {
        paced_line* over = line();
        if (over == nullptr) return;
        using kind = queued_frame::kind;
        kind what = frame.what == part_frame::step::data ? kind::bulk : kind::control;
        over->send({encode_area_in_parts({shared_bytes(encode_area_frame(std::move(frame)))}),
                    what,
                    {},
                    std::move(left)});
    };
    link.piece_bytes = [line = std::move(line)] {
        const paced_line* over = line();
        return over == nullptr ? 0 : over->piece_bytes();
    };
    links_[id] = std::move(link);
    outgoing_.next_offer = {};
    fetcher_.on_link(id);
}

void attachment_keeper::remove_link(part_link_id id) {
    if (links_.erase(id) == 0) return;
    fetcher_.remove_link(id);
    giver_->remove_link(id);
}

void attachment_keeper::add_device(session_id id, const std::shared_ptr<device_account>& account,
                                   std::function<paced_line*()> line) {
    if (is_stopped_) return;
    add_link(
        link_of_device(id),
        {.name = account->name,
         .is_device = true,
         // It is asked only for files whose entries were admitted, so they finish without a grant.
         .gives = [](const std::string&) { return true; },
         .takes =
             [account](const std::string& area) {
                 return !area.empty() && account->settings.grants.may_read(area);
             }},
        std::move(line));
}

bool attachment_keeper::fetches_from_device(session_id id) const {
    return fetcher_.has_work_for(link_of_device(id));
}

void attachment_keeper::remove_device(session_id id) { remove_link(link_of_device(id)); }

void attachment_keeper::on_member_changed() {
    is_member_stale_ = true;
    bool has_members = !links_.empty() && links_.begin()->first < part_link_id{first_device_link};
    if (has_members || cache_ || !fetcher_.empty() || !outgoing_.sizes.empty()) tick_soon();
}

void attachment_keeper::follow_member() {
    if (is_stopped_ || !std::exchange(is_member_stale_, false)) return;
    std::map<session_id, part_link> open;
    member_.with_core([&](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open) open[id] = {s.name, s.is_full()};
        }
        archive_.is_elsewhere = has_continuous_archive(c.state());
        members_ = {c.name()};
        for (std::string& name : c.basics.formats.counted()) {
            if (!c.links.membership.listed().is_gone(name)) members_.insert(std::move(name));
        }
    });
    for (auto at = links_.begin(); at != links_.end() && !at->second.is_device;) {
        part_link_id id = (at++)->first;
        if (!open.contains(session_id{static_cast<std::uint32_t>(id)})) remove_link(id);
    }
    for (auto& [id, link] : open) {
        if (links_.contains(link_of_member(id))) continue;
        link.gives = [this, over = id, is_full = link.is_full](const std::string& area) {
            return areas_.hooks().may_read(area) &&
                   (is_full || area.empty() || areas_.links().is_held_at(over, area));
        };
        link.takes = [](const std::string&) { return true; };
        add_link(link_of_member(id), std::move(link),
                 [this, over = id] { return member_.links().table().line(over); });
    }
}

void attachment_keeper::on_offer(session_id from) {
    if (links_.contains(link_of_member(from))) fetcher_.on_link(link_of_member(from));
}

void attachment_keeper::on_frame(session_id from, const part_frame& frame) {
    follow_member();
    take(link_of_member(from), frame);
}

void attachment_keeper::on_frame_of_device(session_id from, const part_frame& frame) {
    follow_member();
    take(link_of_device(from), frame);
}

void attachment_keeper::take(part_link_id from, const part_frame& frame) {
    if (!links_.contains(from)) return;
    using step = part_frame::step;
    if (frame.what == step::ask_archived &&
        (member_.options().archive.url.empty() ? archive_.is_elsewhere
                                               : !archive_.parts.contains(frame.part)))
        return links_.at(from).send({step::lacking, frame.part}, {});
    if (frame.what == step::ask || frame.what == step::ask_checked ||
        frame.what == step::ask_kept || frame.what == step::ask_archived)
        return giver_->take(from, frame);
    if (cache_) cache_->take(from, frame);
    if (auto call = roll_calls_.find(frame.part.area); call != roll_calls_.end())
        call->second.take(from, frame);
    for (const auto& weak : proofs_) {
        auto proof = weak.lock();
        if (!proof || !proof->call) continue;
        const std::size_t left = proof->call->parts_left();
        proof->call->take(from, frame);
        if (proof->call->has_failed()) {
            *proof = {{}, member_.now().after_ms(proof_again_ms)};
        } else if (proof->call->parts_left() < left) {
            proof->begins_anew = member_.now().after_ms(proof_silence_ms);
            proof->call->ask(links_);
        }
    }
    fetcher_.take(from, frame);
}

// ---- parts

void attachment_keeper::on_stored(const part_id& part) {
    fetcher_.on_stored(part);
    giver_->on_stored(part);
    if (!readers_.empty()) tick_soon();
}

void attachment_keeper::on_lost(const part_id& part, const error& why) {
    member_.environment().events.on(
        {severity::warning, "attachment.damaged",
         (part.area.empty() ? "" : "area '" + part.area + "': ") + why.detail +
             ". This part of an attachment is fetched again, if a peer has it"});
    read_again(part.area);
}

bool attachment_keeper::is_here(const std::string& area, const attachment_entry& entry) const {
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
        if (!store_.has(entry.part(area, i))) return false;
    }
    return true;
}

// ---- tables

void attachment_keeper::look_at(const std::string& area) {
    unread_.try_emplace(area);
    tick_soon();
}

// The hashes of which anything is noted here.
std::set<std::string> attachment_keeper::followed_in(const std::string& area) const {
    std::set<std::string> out;
    if (auto found = unnamed_.hashes.find(area); found != unnamed_.hashes.end())
        out = found->second;
    for (auto at = outgoing_.sizes.lower_bound({area, ""});
         at != outgoing_.sizes.end() && at->first.first == area; ++at)
        out.insert(at->first.second);
    std::ranges::move(fetcher_.wanted_in(area), std::inserter(out, out.end()));
    if (cache_) std::ranges::move(cache_->hashes_in(area), std::inserter(out, out.end()));
    return out;
}

// An area that is opened has news of its whole table.
void attachment_keeper::follow_table(const std::string& area, attachment_news news) {
    if (!areas_.holds(area) || erased_.contains(area)) {
        for (const std::string& sha256 : followed_in(area)) {
            follow_notes({area, sha256}, nullptr);
            want_no_more(area, sha256);
            if (cache_) cache_->forget({area, sha256});
        }
        unnamed_.named.erase(area);
        return;
    }
    auto engine = areas_.open_engine(area);
    if (!engine || is_stopped_ || (*engine)->closed()) return;
    const engine_options& options = member_.options();
    (*engine)->with_core([&](core& c) {
        attachment_news more = c.data.history.take_attachment_news();
        news.hashes.merge(more.hashes);
        const bool has_single_news = !news.hashes.empty();
        if (news.all || more.all) {
            news.hashes.merge(followed_in(area));
            auto add = [&](attachment_entry one) {
                news.hashes.insert(news.hashes.end(), std::move(one.sha256));
                return true;
            };
            for_each_attachment_entry(c.state(), "", add, collected_entries::included);
        }
        std::vector<catalogue_write> notes;
        std::vector<attachment_entry> collected;
        std::vector<attachment_entry> missing;
        for (const std::string& sha256 : news.hashes) {
            auto entry = find_attachment_entry(c.state(), sha256, collected_entries::included);
            bool is_listed = entry && !entry->collected_ms;
            bool has_all = is_listed && is_here(area, *entry);
            is_listed && !has_all ? missing.push_back(*entry) : want_no_more(area, sha256);
            if (cache_ && is_listed)
                cache_->follow(area, *entry,
                               std::ranges::count(entry->attached_by, options.name) > 0);
            if (cache_ && !is_listed) cache_->forget({area, sha256});
            follow_notes({area, sha256}, has_all ? &*entry : nullptr);
            if (has_all && !options.archive.url.empty())
                archive_.to_copy[area].insert_or_assign(sha256, *entry);
            bool keeps = has_all && !options.is_partial();
            if (entry && !options.is_device() &&
                keeps != (std::ranges::count(entry->kept_by, options.name) > 0))
                notes.push_back(write_of_note(*entry, options.name, keeps));
            if (entry && !is_listed) collected.push_back(std::move(*entry));
        }
        want_missing(c, missing);
        const bool are_new = !collected.empty() && (has_single_news || owes_search(**engine));
        bool is_done = erase_collected(c, collected, are_new, notes);
        if (options.is_device() && !(*engine)->takes_writes()) notes.clear();
        if (!notes.empty())
            is_done = store_.sync_once() && write_notes(c, (*engine)->wall_ms(), notes) && is_done;
        if (are_new) note_owed_search(**engine, !is_done || unnoted_.contains(area));
        if (is_done) return;
        if (unnoted_.empty()) next_note_ = member_.now().after_ms(note_again_ms);
        for (const catalogue_write& one : notes) unnoted_[area].hashes.insert(one.fields.front());
        for (const attachment_entry& one : collected) unnoted_[area].hashes.insert(one.sha256);
    });
}

void attachment_keeper::read_again(const std::string& area) {
    unread_[area].all = true;
    tick_soon();
}

std::vector<attachment_entry> attachment_keeper::entries_of(driver& engine) {
    std::vector<attachment_entry> out;
    engine.with_core([&](core& c) {
        for_each_attachment_entry(c.state(), "", [&](attachment_entry one) {
            out.push_back(std::move(one));
            return true;
        });
    });
    return out;
}

attachment_status attachment_keeper::status_of(const std::string& area, attachment_entry entry) {
    follow_member();
    attachment_status out{.sha256 = entry.sha256, .size = entry.size, .is_here = true};
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
        const part_id part = entry.part(area, i);
        bool has = store_.has(part);
        out.bytes_here += has ? part.size : fetcher_.received_bytes(part);
        out.is_here = out.is_here && has;
    }
    const engine_options& options = member_.options();
    out.is_wanted =
        !out.is_here && ((!options.attachments_on_demand && !is_unnamed(area, entry.sha256)) ||
                         fetcher_.wants(area, entry.sha256));
    std::erase_if(entry.kept_by, [this](const std::string& name) {
        return !member_.options().is_device() && !members_.contains(name);
    });
    out.only_here = out.is_here && std::ranges::all_of(entry.kept_by, [&](const std::string& name) {
                        return name == options.name;
                    });
    out.attached_by = std::move(entry.attached_by);
    out.kept_by = std::move(entry.kept_by);
    out.keys = std::move(entry.keys);
    return out;
}

attachment_totals attachment_keeper::totals_of(driver& engine) {
    attachment_totals out{engine.area()};
    for (attachment_entry& entry : entries_of(engine)) {
        attachment_status one = status_of(engine.area(), std::move(entry));
        ++out.count;
        out.bytes += one.size;
        out.missing += one.is_here ? 0 : 1;
        out.wanted += one.is_wanted ? 1 : 0;
        out.only_here += one.only_here ? 1 : 0;
    }
    return out;
}

// ---- readers

void attachment_keeper::read(reading what) {
    if (is_stopped_) return what.done(fail(errc::closed, "the replica is closed"));
    if (!areas_.holds(what.area) || erased_.contains(what.area))
        return what.done(fail(errc::not_held, "area '" + what.area + "' is released"));
    const part_id part = what.entry->part(what.area, what.index);
    if (!what.is_checked || !store_.has(part)) want_for(what);
    if (store_.has(part)) {
        auto then = [this, what, part](result<bytes> data) {
            bool is_lost = !data && !is_stopped_ && !store_.has(part);
            is_lost ? read(what) : what.done(std::move(data));
        };
        return what.is_checked ? store_.read_more(part, what.slice, then)
                               : store_.read(part, what.slice, what.hasher, then);
    }
    fetcher_.hurry(part);
    readers_.push_back(std::move(what));
    tick_soon();
}

error attachment_keeper::not_here_yet(const reading& what) {
    attachment_status now = status_of(what.area, *what.entry);
    return {errc::not_here_yet, "attachment " + now.sha256 + ": " + std::to_string(now.bytes_here) +
                                    " of " + std::to_string(now.size) + " bytes have come to '" +
                                    member_.options().name + "', and " +
                                    fetcher_.why_missing(what.entry->part(what.area, what.index),
                                                         member_.options().name) +
                                    archive_.trouble};
}

// ---- proofs

bool attachment_keeper::is_shown(driver& engine, const std::string& sha256,
                                 const std::shared_ptr<file_proof>& proof) {
    follow_member();
    if (proof->call) {
        proof->call->ask(links_);
        if (proof->call->is_complete()) return true;
        if (proof->call->has_failed() || member_.now() >= proof->begins_anew) *proof = {};
        return false;
    }
    std::size_t asked = 0;
    proofs_.remove_if([&](const auto& weak) {
        auto one = weak.lock();
        const std::size_t left = one && one->call ? one->call->parts_left() : 0;
        asked += left;
        return left == 0;
    });
    auto entry =
        engine.with_core([&](core& c) { return find_attachment_entry(c.state(), sha256); });
    if (!entry || links_.empty() || member_.now() < proof->begins_anew) return false;
    // The member drops requests beyond its queue.
    if (asked > 0 && asked + entry->parts.size() > limits::parts_asked_max) return false;
    auto keeper = std::ranges::find_if(links_, [&](const auto& e) {
        return std::ranges::count(entry->kept_by, e.second.name) > 0;
    });
    if (keeper == links_.end()) keeper = links_.begin(); // a restore may have renamed it
    part_roll_call& call = proof->call.emplace();
    for (std::size_t i = 0; i < entry->parts.size(); ++i) {
        // A request for a part that is being fetched would replace that of the fetcher.
        if (part_id part = entry->part(engine.area(), i); !fetcher_.wants(part))
            call.add(std::move(part), keeper->first);
    }
    call.ask(links_);
    proof->begins_anew = member_.now().after_ms(proof_silence_ms);
    proofs_.push_back(proof);
    return call.is_complete();
}

// ---- releasing

// A note may have outlived the disk of its member, or a file there. A device that cannot ask goes by the
// notes, which pending_work::why_not_confirmed has checked. But for its own files it waits for a link.
std::optional<std::string> attachment_keeper::hand_over(driver& engine) {
    const std::string& area = engine.area();
    follow_member();
    if (!areas_.hooks().may_read(area)) return std::nullopt;
    const bool asks_for_all = !member_.options().is_device() || !links_.empty();
    part_roll_call fresh;
    std::size_t unnoted = 0;
    for (const attachment_entry& one : entries_of(engine)) {
        if (!is_here(area, one) ||
            (!asks_for_all && std::ranges::count(one.attached_by, member_.options().name) == 0))
            continue;
        auto keeper = std::ranges::find_if(links_, [&](const auto& e) {
            return e.second.is_full && std::ranges::count(one.kept_by, e.second.name) > 0;
        });
        unnoted += keeper == links_.end() ? 1 : 0;
        for (std::size_t i = 0; keeper != links_.end() && i < one.parts.size(); ++i)
            fresh.add(one.part(area, i), keeper->first);
    }
    part_roll_call& call = roll_calls_.try_emplace(area, std::move(fresh)).first->second;
    if (unnoted == 0 && !call.has_failed()) {
        call.ask(links_);
        return call.is_complete()
                   ? std::nullopt
                   : std::optional<std::string>(
                         "a full member has yet to show that it has all attachments");
    }
    roll_calls_.erase(area);
    if (unnoted == 0) return "a full member has lost a part of an attachment, and fetches it again";
    return "no linked full member has all bytes of " + std::to_string(unnoted) +
           " of its attachments yet; 'weft attachments --area " + word_for_shell(area) +
           "' lists them. Give more time with --timeout";
}

std::optional<std::string> attachment_keeper::release_waits_for(driver& engine, bool hands_over) {
    const std::string& area = engine.area();
    if (auto begun = erased_.find(area); begun != erased_.end()) {
        const std::optional<result<void>>& outcome = *begun->second;
        if (!outcome) return "its attachments are being erased";
        if (!*outcome) return "its attachments cannot be erased: " + outcome->error().detail;
        return std::nullopt;
    }
    if (auto waits_for = hands_over ? hand_over(engine) : std::nullopt) return waits_for;
    auto outcome = erased_[area] = std::make_shared<std::optional<result<void>>>();
    for (const std::string& sha256 : fetcher_.wanted_in(area)) fetcher_.drop(area, sha256);
    if (store_.has_folder()) {
        store_.erase(area, [this, area, outcome](const result<void>& done) {
            *outcome = done;
            if (!erased_.contains(area)) read_again(area); // the release was given up meanwhile
        });
    } else {
        outcome->emplace();
    }
    return release_waits_for(engine, hands_over);
}

void attachment_keeper::end_release(const std::string& area) {
    roll_calls_.erase(area);
    if (erased_.erase(area) > 0) read_again(area);
}

// ---- turns

void attachment_keeper::tick_soon() {
    if (is_stopped_ || std::exchange(is_posted_, true)) return;
    member_.run().post([weak = weak_from_this()] {
        auto self = weak.lock();
        if (!self) return;
        self->is_posted_ = false;
        self->tick();
    });
}

// Opening an area, or answering a reader, may close the member.
void attachment_keeper::tick() {
    auto keep = shared_from_this();
    if (is_stopped_) return;
    follow_member();
    search_references();
    const instant now = member_.now();
    instant due = look_at_changed_areas(now);
    if (now >= next_note_) {
        for (auto& [area, news] : std::exchange(unnoted_, {}))
            unread_[area].hashes.merge(news.hashes);
    }
    std::size_t tables = 0;
    for (auto at = unread_.begin(); at != unread_.end() && !is_stopped_;) {
        if (!areas_.may_open_now(at->first)) {
            due = now.after_ms(crowded_pause_ms);
            ++at;
        } else if (tables++ == tables_read_at_once) {
            tick_soon();
            break;
        } else {
            auto next = unread_.extract(at);
            follow_table(next.key(), std::move(next.mapped()));
            at = unread_.upper_bound(next.key());
        }
    }
    for (reading& one : std::exchange(readers_, {})) {
        if (is_stopped_ || store_.has(one.entry->part(one.area, one.index))) {
            read(std::move(one));
        } else if (now >= one.until) {
            one.done(fail(not_here_yet(one)));
        } else {
            due = std::min(due, one.until);
            readers_.push_back(std::move(one));
        }
    }
    if (is_stopped_) return;
    giver_->tick();
    if (cache_) due = std::min(due, cache_->tick(pins_.use_count() == 1 && unread_.empty()));
    if (cache_ && member_.options().checks_steps) cache_->check_invariants();
    due = std::min({due, fetcher_.tick(), publish_traffic(),
                    unnoted_.empty() ? instant::never() : next_note_});
    if (member_.options().checks_steps) fetcher_.check_invariants();
    if (!timer_ && due == instant::never()) return;
    if (!timer_) timer_ = member_.run().make_timer([this] { tick(); });
    due == instant::never() ? timer_->cancel() : timer_->set(due);
}

} // namespace weft
