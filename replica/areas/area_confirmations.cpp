#include "replica/areas/area_confirmations.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/vector_codec.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

// docs/internals/formats.md, "Confirmations".
constexpr std::string_view confirmed_file = "confirmed.weft";
constexpr std::string_view brought_file = "brought.weft";
constexpr std::uint8_t confirmations_version = 1;
constexpr std::int64_t confirmations_gathered_ms = 1'000;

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
void read_confirmations(driver& engine, bool were_complete) {
    auto content = read_file(engine.files(), confirmed_file);
    const bytes brought = read_file(engine.files(), brought_file).value_or(bytes());
    engine.with_core([&](core& c) {
        c.links.holders.of_full().recall_brought(decode_confirmed(brought));
        if (!content && were_complete && !c.applied().empty()) {
            content = encode_confirmed(c.applied());
            (void)write_whole(engine.files(), confirmed_file, *content);
        }
        if (content) c.links.holders.of_full().start(decode_confirmed(*content));
    });
}

// Full members hear many confirmations, and the common area has a real file. So theirs are gathered.
void confirmation_store::on_news(driver& engine, const core_glance& glance) {
    store(engine, !glance.has_taken_back && (!areas_.is_partial() || engine.is_common()));
}

// A file that cannot be written is gone or damaged, and confirms nothing.
void confirmation_store::store(driver& engine, bool may_wait) {
    using change = confirmations::change;
    if (may_wait) {
        if (due_ != instant::never()) return;
        due_ = areas_.now().after_ms(confirmations_gathered_ms);
        return areas_.tick_soon();
    }
    change made = change::none;
    bytes content;
    version_vector brought;
    engine.with_core([&](core& c) {
        confirmations& all = c.links.holders.of_full();
        if (all.unstored() == change::none) return;
        made = all.unstored();
        all.on_stored();
        for (const auto& e : all.brought().entries()) {
            const std::string writer = c.data.history.member_of(e.replica);
            if (writer.empty() || is_device_name(writer)) brought.advance(e.replica, e.counter);
        }
        if (!c.applied().empty()) content = encode_confirmed(all.confirmed());
    });
    if (content.empty()) return;
    (void)write_whole(engine.files(), confirmed_file, content);
    if (!brought.empty())
        (void)write_whole(engine.files(), brought_file, encode_confirmed(brought));
    if (made != change::taken_back || engine.is_common()) return;
    if (areas_.is_partial()) areas_.store().sync_later([](const result<void>&) {});
    areas_.links().link_unconfirmed({ties_of(engine).held}); // another member may still have it
}

void confirmation_store::store_all() {
    due_ = instant::never();
    store(areas_.member());
    for (const std::string& name : areas_.open_names()) store(*areas_.find(name)->open->engine);
}

// Whether a full member has confirmed the own operations, and the notes of attachments.
bool is_confirmed(driver& engine) {
    return engine.with_core([](core& c) {
        version_vector known = c.links.holders.of_full().confirmed();
        if (!has_attachment_table(c.state())) known.join(c.links.holders.of_others());
        return known.covers(c.data.history.seen());
    });
}

// A summary of 0.4.0 does not say who has confirmed, but for a device that was a full member.
area_pending pending_while_closed(area_set& areas, const held_area& area) {
    const area_summary& known = area.summary;
    if (known.closed && known.pending) return *known.pending;
    const bool is_clear =
        known.hash == 0 || (areas.hooks().is_device() && known.only_here == 0 &&
                            known.attachments && known.attachments->only_here == 0);
    return known.closed && is_clear ? area_pending()
                                    : area_pending{.is_exact = false, .needs_channel = true};
}

bool lacks_confirmation(area_set& areas, const held_area& area) {
    if (area.stopped) return false;
    return area.open && !area.open->closing ? !is_confirmed(*area.open->engine)
                                            : pending_while_closed(areas, area).needs_channel;
}

} // namespace weft
