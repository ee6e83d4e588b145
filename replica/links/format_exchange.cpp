#include "replica/links/format_exchange.hpp"

#include <algorithm>

namespace weft {

void format_exchange::learn(session& s, const hello_message& hello) {
    bool news = formats_.learn(hello.formats);
    if (peer_entry* dialed = sessions_.entry_of(s))
        news = !std::exchange(dialed->met, true) || news;
    if (news) formats_changed();
}

void format_exchange::hear(std::span<const member_format> stated) {
    if (formats_.learn(stated)) formats_changed();
}

// The news is stored for the next process, and heartbeats tell it to all peers soon. While a hundred members
// start, there is news all the time.
void format_exchange::formats_changed() {
    membership_.mark(stale::own_entry);
    if (membership_.listed().shape.has_root()) membership_.mark(stale::plan);
    step_.store_identity();
    std::int64_t together_ms =
        std::max<std::int64_t>(100, std::int64_t{10} * static_cast<std::int64_t>(sessions_.size()));
    instant at = std::max(step_.now, next_formats_at_);
    if (at == step_.now) next_formats_at_ = step_.now.after_ms(together_ms);
    for (auto& [id, s] : sessions_) s.beats.next_heartbeat = std::min(s.beats.next_heartbeat, at);
}

bool format_exchange::leave_out(const std::string& name) {
    if (!formats_.remove(name)) return false;
    formats_changed();
    step_.again();
    return true;
}

} // namespace weft
