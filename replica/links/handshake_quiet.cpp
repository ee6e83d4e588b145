// How a handshake agrees on a quiet link, and leaves out what both sides know.
#include "base/limits.hpp"
#include "replica/links/handshake.hpp"
#include "replica/state/limits.hpp"

#include <algorithm>

namespace weft {

// The lists of a Hello and of the messages behind it become the link's dictionaries.
preface_message handshake::share_lists(const session& s) {
    hello_message of_formats;
    of_formats.formats = formats_.stated_in_hello();
    hello_message of_heads;
    of_heads.applied = history_.heads();
    share_dictionaries out{s.id, {encode_message(of_formats), encode_message(of_heads)}};
    bytes vector = encode_message(interest_message{false, {}, history_.applied()});
    out.known[1].insert(out.known[1].end(), vector.begin(), vector.end());
    preface_message hashes{static_cast<std::uint64_t>(hash_of(out.known[0])),
                           static_cast<std::uint64_t>(hash_of(out.known[1]))};
    step_.ask(std::move(out));
    return hashes;
}

void handshake::on_preface(session& s, const preface_message& theirs) {
    if (s.greeting.greeted) return;
    preface_message ours = share_lists(s);
    s.greeting.omits_floor = ours.applied == theirs.applied;
    int shared =
        (ours.formats == theirs.formats ? 1 : 0) + (ours.applied == theirs.applied ? 2 : 0);
    step_.ask(pack_link{s.id, static_cast<std::uint8_t>(shared)});
    greet(s);
}

void handshake::tick() {
    if (!had_quiet_link_) return;
    for (auto& [id, s] : sessions_) {
        if (step_.now >= s.greeting.greets_at) greet(s);
    }
}

instant handshake::due() const {
    instant out = instant::never();
    if (!had_quiet_link_) return out;
    for (const auto& [id, s] : sessions_) out = std::min(out, s.greeting.greets_at);
    return out;
}

// The keep-alive that a device on a free line asks for; else 0.
std::uint32_t handshake::rare_pings_ms() const {
    if (!options_.is_device() || !options_.is_common() || options_.line == line_kind::metered)
        return 0;
    return static_cast<std::uint32_t>(
        std::min<std::uint64_t>(options_.keep_alive_ms, limits::device_keep_alive_ms));
}

// 0 unless the link is quiet because a side is metered.
std::int64_t handshake::keep_alive_ms(const hello_message& hello) const {
    std::uint64_t out = options_.line == line_kind::metered ? options_.keep_alive_ms : UINT64_MAX;
    if ((hello.features & feature_metered) != 0)
        out = std::min<std::uint64_t>(out, std::max(hello.keep_alive_ms, limits::heartbeat_ms));
    return (hello.features & feature_quiet) == 0 || out == UINT64_MAX
               ? 0
               : static_cast<std::int64_t>(out);
}

void handshake::agree_on_quiet(session& s, const hello_message& hello) {
    if (keep_alive_ms(hello) == 0 || !options_.is_common()) return;
    had_quiet_link_ = true;
    s.greeting.omits_floor = vector_of(hello.applied).covers(history_.floor());
    if (peer_entry* dialed = sessions_.entry_of(s)) dialed->dialing.sends_preface = true;
    step_.ask(pack_link{s.id});
}

} // namespace weft
