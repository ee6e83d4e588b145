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
void area_set::read_confirmations(held_area& area, bool were_complete) {
    if (!devices_.own) return;
    auto files = store_->directory(area.name);
    auto content = read_file(*files, confirmed_file);
    area.open->engine->with_core([&](core& c) {
        if (!content && were_complete && !c.applied().empty()) {
            content = encode_confirmed(c.applied());
            (void)write_whole(*files, confirmed_file, *content);
        }
        if (content) c.links.holders.of_full().start(decode_confirmed(*content));
    });
}

// The store reports a failure to its listener.
void area_set::store_confirmations(held_area& area) {
    using change = confirmations::change;
    if (!devices_.own) return;
    change made = change::none;
    const bytes content = area.open->engine->with_core([&](core& c) {
        made = c.links.holders.of_full().unstored();
        c.links.holders.of_full().on_stored();
        return encode_confirmed(c.links.holders.of_full().confirmed());
    });
    if (made == change::none) return;
    (void)write_whole(*store_->directory(area.name), confirmed_file, content);
    if (made != change::taken_back) return;
    store_->sync_later([](const result<void>&) {});
    link(area, false); // another member may still have it
}

// A member with an equal state has no channel, and only a channel confirms.
void area_set::link_unconfirmed() {
    if (!devices_.own) return;
    for (held_area* area : all_held()) {
        if (summary_now(*area).only_here > 0) link(*area, false);
    }
}

// ---- confirmed runs, on a device

// New work needs the disk more, and so does the store when it compacts.
std::uint64_t area_set::confirmed_bytes_allowed() const {
    if (member_ == nullptr) return UINT64_MAX;
    return ((member_->files().space().free / confirmed_disk_divisor) +
            (store_->size_bytes() / confirmed_disk_divisor)) /
           std::max<std::size_t>(held_.size(), 1);
}

// Only an open area cuts its log.
void area_set::trim_closed_logs() {
    constexpr std::uint64_t worth_opening_bytes = 1U << 20U;
    const std::uint64_t allowed = confirmed_bytes_allowed();
    for (held_area* area : all_held()) {
        if (area->open || member_ == nullptr || !may_open_now(area->name) ||
            area->summary.disk_bytes <= 2 * allowed + worth_opening_bytes ||
            allowed >= area->trimmed_to_bytes / 2)
            continue;
        area->trimmed_to_bytes = allowed;
        (void)open_area(*area);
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

// A restore may have lost an area together with its grant, and then no channel shows that. So all areas
// have to be confirmed anew.
void area_set::on_served(std::uint64_t restored_ms) {
    if (restored_ms <= devices_.restored_ms && !devices_.fears_restore) return;
    for (const std::string& name :
         restored_ms > devices_.restored_ms ? names() : std::vector<std::string>()) {
        if (open_.size() > limits::areas_open_max) close_idle(now());
        auto area = open_area(name);
        if (member_ == nullptr || finishing_) return;
        if (!area) continue;
        (*area)->open->engine->with_core([](core& c) { c.links.holders.of_full().take_back(); });
        store_confirmations(**area);
    }
    devices_.restored_ms = std::max(devices_.restored_ms, restored_ms);
    devices_.fears_restore = false;
    write_restore_note();
}

// Why this device may have the only copy of something in that open area.
std::optional<std::string> area_set::why_not_confirmed(held_area& area) {
    if (summary_now(area).only_here > 0)
        return "no member has confirmed all of this device's changes there";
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
