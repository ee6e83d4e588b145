// How an area_set keeps confirmations across starts, and doubts them after a restore.
#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

// docs/internals/formats.md, "Confirmations".
constexpr std::string_view confirmed_file = "confirmed.weft";
constexpr std::string_view restore_note_file = "restored.weft";
constexpr std::uint8_t confirmations_version = 1;
constexpr std::int64_t confirmations_gathered_ms = 1'000;
constexpr std::uint64_t confirmed_disk_divisor = 16;

bytes encode_confirmed(const version_vector& confirmed) {
    byte_writer out;
    out.u8(confirmations_version);
    encode_vector(out, confirmed);
    out.u64(static_cast<std::uint64_t>(hash_of(out.view())));
    return out.take();
}

// A damaged file confirms nothing.
version_vector decode_confirmed(const bytes& content) {
    byte_reader in(content);
    (void)in.u8();
    version_vector out = decode_vector(in);
    return encode_confirmed(out) == content ? out : version_vector();
}

} // namespace

// Release 0.4.0 wrote no such file. Its summary says whether the confirmations `were_complete`.
void area_set::read_confirmations(driver& engine, bool were_complete) {
    auto content = read_file(engine.files(), confirmed_file);
    engine.with_core([&](core& c) {
        if (!content && were_complete && !c.applied().empty()) {
            content = encode_confirmed(c.applied());
            (void)write_whole(engine.files(), confirmed_file, *content);
        }
        if (content) c.links.holders.of_full().start(decode_confirmed(*content));
    });
}

// Full members hear many confirmations, and the common area has a real file. So theirs are gathered.
void area_set::on_confirmation_news(driver& engine, const core_glance& glance) {
    store_confirmations(engine, !glance.has_taken_back && (!partial_ || engine.is_common()));
}

// A file that cannot be written is gone or damaged, and confirms nothing.
void area_set::store_confirmations(driver& engine, bool may_wait) {
    using change = confirmations::change;
    if (may_wait) {
        if (pace_.next_storing != instant::never()) return;
        pace_.next_storing = now().after_ms(confirmations_gathered_ms);
        return tick_soon();
    }
    change made = change::none;
    bytes content;
    engine.with_core([&](core& c) {
        confirmations& all = c.links.holders.of_full();
        if (all.unstored() == change::none) return;
        made = all.unstored();
        all.on_stored();
        if (!c.applied().empty()) content = encode_confirmed(all.confirmed());
    });
    if (content.empty()) return;
    (void)write_whole(engine.files(), confirmed_file, content);
    if (made != change::taken_back || engine.is_common()) return;
    if (partial_) store_->sync_later([](const result<void>&) {});
    link_unconfirmed({engine.ties().held}); // another member may still have it
}

void area_set::store_all_confirmations() {
    pace_.next_storing = instant::never();
    store_confirmations(*member_);
    for (const std::string& name : open_) store_confirmations(*find(name)->open->engine);
}

// Whether a full member has confirmed the own operations, and the notes of attachments.
bool area_set::is_confirmed(driver& engine) {
    return engine.with_core([](core& c) {
        version_vector known = c.links.holders.of_full().confirmed();
        if (!has_attachment_table(c.state())) known.join(c.links.holders.of_others());
        return known.covers(c.data.history.seen());
    });
}

bool area_set::lacks_confirmation(const held_area& area) const {
    if (area.stopped) return false;
    return area.open && !area.open->closing ? !is_confirmed(*area.open->engine)
                                            : pending_while_closed(area).needs_channel;
}

// A member with an equal state has no channel, and only a channel confirms.
void area_set::link_unconfirmed(const std::vector<held_area*>& areas) {
    for (const held_area* area : areas) {
        if (!lacks_confirmation(*area)) continue;
        for (const auto& [id, peer] : offers_.links()) {
            if (peer.full && !channels_->has(id, area->name) && offers_.want(id, area->name))
                tick_soon();
        }
    }
}

// ---- confirmed runs, on a device

// New work needs the disk more, and so does the store when it compacts.
std::uint64_t area_set::confirmed_bytes_allowed() const {
    const disk_space space = member_ == nullptr ? disk_space() : member_->files().space();
    if (space.size == 0) return INT64_MAX; // the disk does not say
    return (space.free + store_->size_bytes()) / confirmed_disk_divisor /
           std::max<std::size_t>(held_.size(), 1);
}

// Only an open area cuts its log.
void area_set::trim_closed_logs() {
    constexpr std::uint64_t worth_opening_bytes = 512U << 10U;
    const std::uint64_t allowed = confirmed_bytes_allowed();
    for (held_area* area : all_held()) {
        if (area->open || member_ == nullptr || !may_open_now(area->name) ||
            area->summary.disk_bytes / 2 <= allowed + worth_opening_bytes ||
            allowed >= area->trimmed_to_bytes / 2)
            continue;
        area->trimmed_to_bytes = allowed;
        if (!open_area(*area)) continue;
        // Its first search came before the confirmations were read.
        area->open->engine->with_core([](core& c) { c.data.snapshots.want_cut(); });
        area->open->engine->happened(woken{});
    }
}

// ---- restores, on a device

void area_set::read_restore_note() {
    const bytes content = read_file(*store_->directory(""), restore_note_file).value_or(bytes());
    byte_reader in(content);
    if (in.u8() != confirmations_version) return;
    devices_.fears_restore = in.u8() != 0;
    devices_.restored_ms = in.varint();
}

void area_set::write_restore_note() {
    byte_writer out;
    out.u8(confirmations_version);
    out.u8(devices_.fears_restore ? 1 : 0);
    out.varint(devices_.restored_ms);
    (void)write_whole(*store_->directory(""), restore_note_file, out.view());
    store_->sync_later([](const result<void>&) {});
}

void area_set::on_refused_for_restore() {
    if (!std::exchange(devices_.fears_restore, true)) write_restore_note();
}

void area_set::take_back_confirmations(const std::string& name) {
    if (open_.size() > limits::areas_open_max) close_idle(now());
    auto area = open_area(name);
    if (member_ == nullptr || finishing_ || !area) return;
    (*area)->open->engine->with_core([](core& c) { c.links.holders.of_full().take_back(); });
    store_confirmations(*(*area)->open->engine);
}

// A restore may have lost an area together with its grant, and then no channel shows that. So all areas
// have to be confirmed anew.
void area_set::on_served(std::uint64_t restored_ms) {
    if (restored_ms <= devices_.restored_ms && !devices_.fears_restore) return;
    for (const std::string& name :
         restored_ms > devices_.restored_ms ? names() : std::vector<std::string>()) {
        take_back_confirmations(name);
        if (member_ == nullptr || finishing_) return;
    }
    devices_.restored_ms = std::max(devices_.restored_ms, restored_ms);
    devices_.fears_restore = false;
    write_restore_note();
}

// Why this device may have the only copy of something in that open area.
std::optional<std::string> area_set::why_not_confirmed(held_area& area) {
    pending_status left;
    std::int64_t budget_bytes = INT64_MAX;
    std::uint64_t weight = 0;
    (void)add_pending(area.name, budget_bytes, weight, left);
    if (weight > 0 || !left.is_exact)
        return "no member has confirmed all of this device's changes there";
    if (left.attachments > 0)
        return "no member has all bytes of " + std::to_string(left.attachments) +
               " of its attachments yet";
    if (!left.areas.empty()) return "a reset has left changes that only this device has";
    if (devices_.fears_restore)
        return "a member may have been restored, and has not confirmed this device's changes since";
    for (const device_wait& one : status_of_device(*member_).waits) {
        if (one.area == area.name) return one.why.detail;
    }
    if (offers_.links().empty() || !may_read(area.name)) return std::nullopt;
    bool is_shown = area.open->engine->with_core([](core& c) {
        return std::ranges::any_of(c.links.sessions, [](const auto& e) {
            const session& s = e.second;
            return s.open && !s.stands_still() && s.their_applied.covers(s.greeting.our_start);
        });
    });
    if (is_shown) return std::nullopt;
    return "no linked member has shown that it has all changes that this device has there";
}

} // namespace weft
