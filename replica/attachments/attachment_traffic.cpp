// What an attachment_keeper says of the files that are on their way, or stuck.
#include "replica/areas/area_set.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/detours/detour_routes.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/attachment_marks.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t stuck_after_ms = 30'000;
constexpr std::int64_t measuring_ms = 500;
constexpr std::uint64_t measured_per_ms =
    20; // attachments; so that many of them are measured less often

} // namespace

// An application may have copied the reference to any key. That search reads the whole area, so it is
// repeated only when the key that it found has dropped the reference.
std::optional<std::string> attachment_keeper::key_that_names(core& locked,
                                                             const attachment_entry& file) {
    const keyspace& state = locked.state();
    auto names_it = [&](const std::string& key) {
        std::set<std::string> named;
        if (!state.is_hidden(key)) add_referenced_hashes(state, key, named);
        return named.contains(file.sha256);
    };
    const unnoted_files::name name{locked.basics.options.area, file.sha256};
    for (const std::string& key : keys_with_copies(state, file)) {
        if (names_it(key)) return searched_[name] = key;
    }
    const auto [at, is_new] = searched_.try_emplace(name);
    std::optional<std::string>& found = at->second;
    if (!is_new && (!found || names_it(*found))) return found;
    found.reset();
    for (key_cursor next(state); next && !found; next.next_key()) {
        std::set<std::string> named;
        add_referenced_hashes(next, named);
        if (named.contains(file.sha256) && !state.is_hidden(next->key.name()))
            found = next->key.name();
    }
    return found;
}

// A device does not know the members.
bool attachment_keeper::is_other_keeper(const std::string& name) const {
    return name != member_.options().name &&
           (member_.options().is_device() || members_.contains(name));
}

// A note that the linked members lack was lost in a restore, and so were the bytes.
void attachment_keeper::for_each_only_here(
    driver& engine, const std::function<void(const attachment_entry&)>& visit) {
    lost_keys_.erase(engine.area());
    if (!engine.with_core([](core& c) { return has_attachment_table(c.state()); })) return;
    follow_member();
    engine.with_core([&](core& c) {
        const version_vector& confirmed = c.links.holders.of_full().confirmed();
        for_each_attachment_entry(c.state(), "", [&](const attachment_entry& one) {
            auto keeps = [&](const std::string& name) {
                return is_other_keeper(name) && covers_note(confirmed, c.state(), one.sha256, name);
            };
            if (std::ranges::any_of(one.kept_by, keeps)) return true;
            const bool is_own = std::ranges::count(one.attached_by, member_.options().name) > 0;
            if (is_here(engine.area(), one)) {
                // A device without a grant hears no more notes, so it answers only for its own files.
                if (is_own || areas_.hooks().may_read(engine.area())) visit(one);
            } else if (const auto key = is_own ? key_that_names(c, one) : std::nullopt) {
                visit(one);
                if (std::ranges::none_of(
                        one.kept_by, [this](const auto& name) { return is_other_keeper(name); }))
                    lost_keys_[engine.area()] = *key;
            }
            return true;
        });
    });
}

std::string attachment_keeper::why_lost(const std::string& area) const {
    const auto found = lost_keys_.find(area);
    if (found == lost_keys_.end()) return {};
    return "a file of '" + found->second +
           "' is lost here, and no member is known to have it: attach it again, or delete it";
}

bool attachment_keeper::is_asked_by_full_member() const {
    return std::ranges::any_of(links_, [this](const auto& e) {
        return e.second.is_full && giver_->asked_bytes(e.first) > 0;
    });
}

// `whole` is null unless the file is listed, and here.
void attachment_keeper::follow_notes(const unnoted_files::name& file,
                                     const attachment_entry* whole) {
    if (whole != nullptr && std::ranges::none_of(whole->kept_by, [this](const std::string& name) {
            return is_other_keeper(name);
        })) {
        if (outgoing_.sizes.empty()) outgoing_ = {{}, 0, {}, member_.now()};
        if (outgoing_.sizes.emplace(file, whole->size).second) outgoing_.size_bytes += whole->size;
        if (member_.options().is_device() &&
            std::ranges::count(whole->attached_by, member_.options().name) == 0)
            outgoing_.of_others.try_emplace(file, *whole);
    } else if (auto gone = outgoing_.sizes.extract(file)) {
        outgoing_.of_others.erase(file);
        outgoing_.size_bytes -= gone.mapped();
        for (auto& [id, given] : outgoing_.given_bytes) {
            given += giver_->take_given_bytes(id);
            given -= std::min(given, gone.mapped());
        }
        outgoing_.moved = member_.now();
    }
}

std::vector<unnoted_files::name> attachment_keeper::unnoted_for(const std::string& peer,
                                                                const std::string& area) {
    std::vector<unnoted_files::name> out;
    if (outgoing_.sizes.empty()) return out;
    follow_member();
    const bool is_relayed =
        !member_.options().is_device() && areas_.is_running() && member_.with_core([&](core& c) {
            const listed_member* one = c.links.membership.listed().find(peer);
            const bool may_be_full = one != nullptr ? !one->what.partial : !is_device_name(peer);
            return may_be_full && link_with(c, peer) == nullptr;
        });
    if (!is_relayed && std::ranges::none_of(links_, [&](const auto& e) {
            return e.second.is_full && e.second.name == peer;
        }))
        return out;
    for (const auto& [file, size] : outgoing_.sizes) {
        if (area.empty() || file.first == area) out.push_back(file);
    }
    return out;
}

void attachment_keeper::on_archive_failed(const error& why) {
    if (archive_.trouble.empty())
        member_.environment().events.on(
            {severity::error, "attachment.not_returned",
             "the archive cannot give back a part that this member lacks: " + why.detail});
    archive_.trouble = ". The archive cannot give a part back: " + why.detail;
}

attachment_traffic attachment_keeper::measure_traffic() {
    const instant now = member_.now();
    std::map<std::string, std::uint64_t> unsent_bytes;
    std::map<part_link_id, std::uint64_t> given_bytes;
    for (const auto& [id, link] : links_) {
        if (link.is_device) break; // they come last
        std::uint64_t left = giver_->asked_bytes(id);
        if (link.is_full) {
            const std::uint64_t fresh = giver_->take_given_bytes(id);
            if (fresh > 0 || left > 0 || outgoing_.given_bytes.empty()) outgoing_.moved = now;
            given_bytes[id] = std::min(outgoing_.given_bytes[id] + fresh, outgoing_.size_bytes);
            left = std::max(left, outgoing_.size_bytes - given_bytes[id]);
        }
        if (left > 0) unsent_bytes[link.name] = left;
    }
    outgoing_.given_bytes = std::move(given_bytes);
    const bool has_full_link = !outgoing_.given_bytes.empty();
    // Being offline is no trouble for a device or a partial member.
    const bool expects_files = has_full_link || !member_.options().is_partial();
    attachment_traffic out = fetcher_.traffic(
        expects_files ? now.after_ms(-stuck_after_ms) : instant{INT64_MIN}, member_.options().name);
    if (out.wanted == 0) archive_.trouble.clear();
    if (out.stuck > 0) out.why_stuck += archive_.trouble;
    out.unsent_bytes = std::move(unsent_bytes);
    if (has_full_link && !outgoing_.sizes.empty() &&
        now.ms_since(outgoing_.moved) >= 2 * stuck_after_ms) {
        const auto& [area, sha256] = outgoing_.sizes.begin()->first;
        out.stuck += outgoing_.sizes.size();
        out.why_stuck =
            shown_attachment(area, {sha256}) +
            (areas_.hooks().may_read(area)
                 ? " is only here, and no linked member fetches it. The member's status may say why"
                 : " may have arrived, but without a grant to read the area this device hears no "
                   "confirmation");
    }
    return out;
}

// Whoever attached these files may be lost.
void attachment_keeper::offer_last_copies(instant now) {
    constexpr std::int64_t offer_pause_ms = 10'000;
    constexpr std::size_t offered_parts_many = 200; // so the device stays below its limit of frames
    if (now < outgoing_.next_offer || now.ms_since(outgoing_.moved) < offer_pause_ms) return;
    outgoing_.next_offer = now.after_ms(now.ms_since(outgoing_.moved));
    std::size_t offered = 0;
    for (const auto& [file, entry] : outgoing_.of_others) {
        if (offered >= offered_parts_many) break;
        for (std::size_t i = 0; areas_.hooks().may_read(file.first) && i < entry.parts.size();
             ++i, ++offered) {
            for (const auto& [id, link] : links_)
                link.send({part_frame::step::is_here, entry.part(file.first, i)}, {});
        }
    }
}

// Gives when it has to be called again.
instant attachment_keeper::publish_traffic() {
    const instant now = member_.now();
    if (now < next_measuring_) return next_measuring_;
    attachment_traffic fresh = measure_traffic();
    offer_last_copies(now);
    next_measuring_ =
        now.after_ms(measuring_ms + static_cast<std::int64_t>(fresh.wanted / measured_per_ms));
    const bool may_change = fresh.wanted > 0 || !fresh.unsent_bytes.empty() ||
                            (!outgoing_.sizes.empty() && !outgoing_.given_bytes.empty());
    std::lock_guard hold(traffic_mutex_);
    traffic_ = std::move(fresh);
    return may_change ? next_measuring_ : instant::never();
}

attachment_traffic attachment_keeper::traffic() const {
    std::lock_guard hold(traffic_mutex_);
    return traffic_;
}

} // namespace weft
