#include "replica/attachments/part_fetcher.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "replica/state/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr draft_tag fetched_draft{0};
constexpr std::size_t asked_bytes_max = 2 * limits::attachment_part_bytes; // of one link
constexpr std::size_t unwritten_part_bytes_max = 4 * limits::attachment_part_bytes;
constexpr std::size_t drafted_bytes_min = 128U << 10U; // at a time, but for the end of a part
constexpr std::size_t asked_of_devices_bytes_max =
    limits::parts_from_devices_max * limits::attachment_part_bytes;
constexpr std::size_t small_part_bytes = 256U << 10U; // one of each device is taken beyond that
constexpr std::int64_t stalled_rest_ms = 10'000;
constexpr std::int64_t fetch_pause_ms = 10'000; // after the disk has refused
constexpr std::int64_t part_requests_saved_ms = 250;

} // namespace

part_fetcher::part_fetcher(const env& environment, part_store& store, const part_links& links,
                           bool is_device, listener callback)
    : environment_(environment), store_(store), links_(links), is_device_(is_device),
      listener_(std::move(callback)) {}

// ---- what is wanted

void part_fetcher::want(const std::string& area, const attachment_entry& entry, std::size_t first,
                        std::size_t end) {
    std::vector<wanted*> missing;
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
        part_id id = entry.part(area, i);
        auto known = parts_.find(id);
        const bool was_wanted =
            known != parts_.end() && std::ranges::count(known->second.of, entry.sha256) > 0;
        if (!(was_wanted || (first <= i && i < end)) || store_.has(id)) continue;
        auto at = parts_.try_emplace(std::move(id)).first;
        wanted& part = at->second;
        if (std::ranges::count(missing, &part) > 0) continue;
        missing.push_back(&part);
        part.id = &at->first;
        part.of.push_back(entry.sha256); // a second time, if the entry was wanted before
        part.kept_by.insert(entry.kept_by.begin(), entry.kept_by.end());
        part.attached_by.insert(entry.attached_by.begin(), entry.attached_by.end());
        if (part.in == nullptr) {
            part.in = &parked_;
            part.parked_at = environment_.time.now();
            part.place = parked_.insert(parked_.end(), &part);
            part.draft = next_draft_++;
        }
        if (part.in == &parked_) place(part);
    }
    drop(area, entry.sha256);
    if (!missing.empty()) attachments_[{area, entry.sha256}] = std::move(missing);
}

void part_fetcher::drop(const std::string& area, const std::string& sha256) {
    auto gone = attachments_.extract({area, sha256});
    if (gone.empty()) return;
    for (wanted* part : gone.mapped()) {
        part->of.erase(std::ranges::find(part->of, sha256));
        if (part->of.empty()) erase(*part);
    }
}

void part_fetcher::erase(wanted& part) {
    if (part.drafted_bytes > 0 && part.drafted_bytes < part.id->size)
        store_.discard({*part.id}, fetched_draft);
    part.in->erase(part.place);
    parts_.erase(parts_.find(*part.id));
    listener_.has_work();
}

void part_fetcher::clear() {
    attachments_.clear();
    sources_.clear();
    parked_.clear();
    parts_.clear();
}

void part_fetcher::on_stored(const part_id& part) {
    auto found = parts_.find(part);
    if (found == parts_.end()) return;
    why_paused_.reset();
    std::vector<std::string> whole;
    for (const std::string& sha256 : found->second.of) {
        auto missing = attachments_.find({part.area, sha256});
        std::erase(missing->second, &found->second);
        if (!missing->second.empty()) continue;
        attachments_.erase(missing);
        whole.push_back(sha256);
    }
    erase(found->second);
    for (const std::string& sha256 : whole) listener_.complete(part.area, sha256);
}

void part_fetcher::hurry(const part_id& part) {
    auto found = parts_.find(part);
    if (found == parts_.end()) return;
    part_list& in = *found->second.in;
    in.splice(in.begin(), in, found->second.place);
}

bool part_fetcher::wants(const std::string& area, const std::string& sha256) const {
    return attachments_.contains({area, sha256});
}

std::vector<std::string> part_fetcher::wanted_in(const std::string& area) const {
    std::vector<std::string> out;
    for (auto at = attachments_.lower_bound({area, ""});
         at != attachments_.end() && at->first.first == area; ++at)
        out.push_back(at->first.second);
    return out;
}

std::vector<part_id> part_fetcher::parked_parts() const {
    std::vector<part_id> out;
    out.reserve(parked_.size());
    for (const wanted* one : parked_) out.push_back(*one->id);
    return out;
}

std::vector<part_id> part_fetcher::wanted_parts() const {
    std::vector<part_id> out;
    out.reserve(parts_.size());
    for (const auto& [id, part] : parts_) out.push_back(id);
    return out;
}

attachment_traffic part_fetcher::traffic(instant parked_before, const std::string& self) const {
    attachment_traffic out{attachments_.size()};
    for (const auto& [id, part] : parts_)
        out.wanted_bytes += id.size - part.drafted_bytes - part.unwritten.size();
    for (const auto& [name, missing] : attachments_) {
        auto stuck = std::ranges::find_if(missing, [&](const wanted* part) {
            return why_paused_ || (part->in == &parked_ && part->parked_at < parked_before);
        });
        if (stuck == missing.end() || out.stuck++ > 0) continue;
        out.why_stuck = shown_attachment(name.first, {name.second}) +
                        " does not arrive: " + why_missing(*(*stuck)->id, self);
    }
    return out;
}

std::uint32_t part_fetcher::received_bytes(const part_id& part) const {
    auto found = parts_.find(part);
    if (found == parts_.end()) return 0;
    return found->second.drafted_bytes + static_cast<std::uint32_t>(found->second.unwritten.size());
}

std::string part_fetcher::why_missing(const part_id& part, const std::string& self) const {
    if (why_paused_) return why_paused_->detail;
    auto found = parts_.find(part);
    if (found == parts_.end() || found->second.in != &parked_) return "the rest is on its way";
    std::set<std::string> all = found->second.kept_by;
    all.insert(found->second.attached_by.begin(), found->second.attached_by.end());
    all.erase(self);
    std::string names;
    for (const std::string& name : all) add_quoted(names, name);
    return "no linked peer has the rest" +
           (names.empty() ? "" : ". It was last known to be at " + names);
}

// ---- whom to ask

// Lower is better. Nothing if that link is not to be asked. A member has many devices, and asks only those
// that have attached or offered the file.
std::optional<int> part_fetcher::rank(const wanted& part, part_link_id id) const {
    const part_link& link = links_.at(id);
    int out = part.kept_by.contains(link.name)       ? 0
              : part.attached_by.contains(link.name) ? 1
              : link.is_full                         ? 2
                                                     : 3;
    if ((link.is_device && out != 1) || part.tried.contains(id) || !link.gives(part.id->area) ||
        part.drafted_bytes == part.id->size)
        return std::nullopt;
    return out;
}

bool part_fetcher::is_asked_of(const wanted& part, part_link_id id) const {
    auto from = sources_.find(id);
    return from != sources_.end() && part.in == &from->second.asked;
}

void part_fetcher::move(wanted& part, part_list& to) {
    to.splice(to.end(), *part.in, part.place);
    part.in = &to;
}

void part_fetcher::place(wanted& part) {
    const instant now = environment_.time.now();
    part_list* best = &parked_;
    int best_rank = INT32_MAX;
    for (const std::string& name : part.attached_by) {
        if (auto link = device_links_.find(name);
            link != device_links_.end() && links_.contains(link->second))
            sources_.try_emplace(link->second);
    }
    for (auto& [id, from] : sources_) {
        auto own = now < from.rests_until ? std::nullopt : rank(part, id);
        if (!own || std::pair(*own, from.queued.size()) >= std::pair(best_rank, best->size()))
            continue;
        best = &from.queued;
        best_rank = *own;
    }
    if (part.in != &parked_) part.parked_at = now;
    move(part, *best);
    listener_.has_work();
}

// The source must be resting, or gone.
void part_fetcher::release(source& from) {
    while (!from.asked.empty()) place(*from.asked.front());
    while (!from.queued.empty()) place(*from.queued.front());
}

bool part_fetcher::has_work_for(part_link_id id) const {
    auto found = sources_.find(id);
    auto link = links_.find(id);
    if (link == links_.end()) return false;
    return (found != sources_.end() &&
            !(found->second.queued.empty() && found->second.asked.empty())) ||
           std::ranges::any_of(parked_, [&](const wanted* part) {
               return part->attached_by.contains(link->second.name);
           });
}

void part_fetcher::on_link(part_link_id id) {
    if (const part_link& link = links_.at(id); link.is_device) {
        device_links_[link.name] = id;
        if (parked_.empty()) return;
    }
    sources_[id].is_fresh = true;
    if (!parked_.empty()) listener_.has_work();
}

void part_fetcher::remove_link(part_link_id id) {
    auto gone = sources_.extract(id);
    if (!gone.empty()) release(gone.mapped());
}

instant part_fetcher::tick() {
    const instant now = environment_.time.now();
    instant due = instant::never();
    asked_bytes_ = 0;
    for (auto& [id, from] : sources_) {
        if (!from.asked.empty() && now.ms_since(from.heard) >= limits::part_stall_ms) {
            from.rests_until = now.after_ms(stalled_rest_ms);
            from.is_fresh = true;
            release(from);
        }
        if (now < from.rests_until) due = std::min(due, from.rests_until);
        if (now >= from.rests_until && std::exchange(from.is_fresh, false)) {
            for (wanted* part : part_list(parked_)) {
                std::erase_if(part->tried,
                              [this](part_link_id one) { return !links_.contains(one); });
                if (rank(*part, id)) place(*part);
            }
        }
        for (const wanted* part : from.asked) asked_bytes_ += part->id->size;
    }
    std::erase_if(sources_, [&](const auto& e) {
        const source& from = e.second;
        return from.queued.empty() && from.asked.empty() && !from.is_fresh &&
               now.ms_since(from.heard) > part_requests_saved_ms && links_.at(e.first).is_device;
    });
    auto at = sources_.lower_bound(next_turn_);
    for (std::size_t left = sources_.size(); left > 0; --left, ++at) {
        if (at == sources_.end()) at = sources_.begin();
        due = std::min(due, ask(at->first, at->second, now));
        if (!at->second.asked.empty())
            due = std::min(due, at->second.heard.after_ms(limits::part_stall_ms));
    }
    return due;
}

// Returns when to try again, unless an answer or the store will say so.
instant part_fetcher::ask(part_link_id id, source& from, instant now) {
    const part_link& link = links_.at(id);
    std::size_t asked_bytes = 0;
    for (const wanted* part : from.asked) asked_bytes += part->id->size;
    auto has_room = [&] {
        const bool is_small =
            from.asked.empty() && from.queued.front()->id->size <= small_part_bytes;
        return from.asked.size() < limits::parts_asked_wide_max &&
               (!link.is_device || is_small || asked_bytes_ < asked_of_devices_bytes_max) &&
               asked_bytes < asked_bytes_max && unwritten_bytes_ < unwritten_part_bytes_max;
    };
    while (!from.queued.empty() && has_room()) {
        wanted& part = *from.queued.front();
        if (!rank(part, id)) {
            place(part);
            continue;
        }
        if (now >= paused_until_) {
            auto room = store_.check_room(asked_bytes_ + part.id->size);
            if (!room && asked_bytes_ > 0) break; // their end brings the next try
            if (!room) pause(room.error());
        }
        if (now < paused_until_) return paused_until_;
        if ((link.is_device || is_device_) &&
            !from.requests.take(1, limits::device_part_requests_per_s, part_requests_saved_ms, now))
            return from.requests.free_from().after_ms(part_requests_saved_ms / 10);
        if (from.asked.empty()) from.heard = now;
        move(part, from.asked);
        asked_bytes += part.id->size;
        asked_bytes_ += part.id->size;
        next_turn_ = part_link_id{static_cast<std::uint64_t>(id) + 1};
        std::uint32_t offset = received_bytes(*part.id);
        part.asked_checked = part.was_wrong && offset == 0;
        using step = part_frame::step;
        link.send({part.asked_checked ? step::ask_checked : step::ask, *part.id, offset}, {});
    }
    return instant::never();
}

// ---- answers

void part_fetcher::take(part_link_id from, const part_frame& frame) {
    auto found = parts_.find(frame.part);
    if (found == parts_.end()) return;
    wanted& part = found->second;
    if (frame.what == part_frame::step::is_here) {
        const part_link& link = links_.at(from);
        const bool is_offer = link.is_device && part.in == &parked_ &&
                              link.takes(frame.part.area) &&
                              part.attached_by.insert(link.name).second;
        if ((part.tried.erase(from) > 0 || is_offer) && part.in == &parked_) place(part);
    } else if (!is_asked_of(part, from)) {
        return;
    } else if (frame.what == part_frame::step::lacking) {
        sources_.at(from).heard = environment_.time.now();
        part.tried.insert(from);
        place(part);
    } else if (frame.what == part_frame::step::data) {
        take_data(part, from, frame);
    }
}

// Bytes at another offset answer a request that was given up.
void part_fetcher::take_data(wanted& part, part_link_id from, const part_frame& frame) {
    const part_id& id = frame.part;
    if (frame.offset != received_bytes(id) || frame.data.empty() ||
        frame.data.size() > id.size - frame.offset)
        return;
    sources_.at(from).heard = environment_.time.now();
    part.unwritten.insert(part.unwritten.end(), frame.data.begin(), frame.data.end());
    bool is_whole = received_bytes(id) == id.size;
    if (!is_whole && part.unwritten.size() < drafted_bytes_min) return;

    const shared_bytes data(std::exchange(part.unwritten, {}));
    const std::uint32_t offset = part.drafted_bytes;
    part.drafted_bytes += static_cast<std::uint32_t>(data.view.size());
    unwritten_bytes_ += data.view.size();
    auto unless_failed = [this, id, from, draft = part.draft](const result<void>& done) {
        if (!done) on_failed(id, draft, from, done.error());
    };
    store_.run<void>(
        [id, offset, data](disk& folder) {
            return append_to_draft(folder, id, fetched_draft, offset, data.view);
        },
        [this, size = data.view.size(), unless_failed](const result<void>& done) {
            if (std::exchange(unwritten_bytes_, unwritten_bytes_ - size) >=
                unwritten_part_bytes_max)
                listener_.has_work();
            unless_failed(done);
        });
    if (is_whole) store_.publish({id}, fetched_draft, true, unless_failed);
}

void part_fetcher::restart(wanted& part) {
    part.drafted_bytes = 0;
    part.unwritten = bytes();
    part.draft = next_draft_++;
    place(part);
}

// Wrong bytes may have come from an earlier link. So a peer is blamed only for a part that it has checked.
void part_fetcher::on_failed(const part_id& id, std::uint64_t draft, part_link_id from,
                             const error& why) {
    auto found = parts_.find(id);
    if (found == parts_.end() || found->second.draft != draft) return;
    wanted& part = found->second;
    if (why.code != errc::bad_message) {
        pause(why);
        return restart(part);
    }
    auto link = links_.find(from);
    if (part.asked_checked && link != links_.end()) {
        part.tried.insert(from);
        environment_.events.on({severity::warning, "attachment.wrong_part",
                                "'" + link->second.name + "' has sent wrong bytes for attachment " +
                                    part.of.front() +
                                    ". They were dropped, and other peers are asked"});
    }
    part.was_wrong = true;
    restart(part);
}

void part_fetcher::pause(const error& why) {
    paused_until_ = environment_.time.now().after_ms(fetch_pause_ms);
    if (std::exchange(why_paused_, why)) return;
    environment_.events.on({severity::warning, "attachment.not_stored",
                            "attachments of others wait until they can be stored: " + why.detail});
}

void part_fetcher::check_invariants() const {
    std::size_t listed = 0;
    auto check = [&](const part_list& all) {
        listed += all.size();
        for (const wanted* part : all) WEFT_CHECK(part->in == &all && *part->place == part);
    };
    check(parked_);
    for (const auto& [id, from] : sources_) {
        WEFT_CHECK(links_.contains(id) && from.asked.size() <= limits::parts_asked_wide_max);
        check(from.queued);
        check(from.asked);
    }
    WEFT_CHECK(listed == parts_.size());
    std::size_t waits = 0;
    for (const auto& [id, part] : parts_) {
        WEFT_CHECK(!part.of.empty() && part.drafted_bytes + part.unwritten.size() <= id.size);
        waits += part.of.size();
    }
    for (const auto& [name, missing] : attachments_) {
        WEFT_CHECK(!missing.empty());
        waits -= missing.size();
    }
    WEFT_CHECK(waits == 0);
}

} // namespace weft
