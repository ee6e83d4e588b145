#include "replica/marks.hpp"

#include "base/limits.hpp"

namespace weft {

marks::marks(turn& turn, const clocks& clocks, durability& durability, const history& history)
    : turn_(turn), clocks_(clocks), durability_(durability), history_(history) {}

version_vector vector_of(std::span<const origin_state> all) {
    version_vector out;
    for (const origin_state& o : all) out.advance(o.origin, o.counter);
    return out;
}

version_vector time_mark::vector() const { return vector_of(applied); }

void marks::mark_now() {
    mark_requested_ = true;
    turn_.again();
}

void marks::is_archived(std::optional<archived_part> what) {
    archived_ = std::move(what);
    turn_.again();
}

instant marks::due() const {
    bool changed = log_end_at_mark_ != history_.tail().end() && !history_.applied().empty();
    return changed ? next_mark_ : instant::never();
}

void marks::tend() {
    if (turn_.now < due() && !mark_requested_) return;
    if (std::exchange(mark_requested_, false) || archived_)
        durability_.ask_for_sync(); // only what is durable is archived
    log_end_at_mark_ = history_.tail().end();
    next_mark_ = turn_.now.after_ms(limits::mark_ms);
    turn_.ask(note_mark{{turn_.wall_ms, clocks_.is_doubted(), history_.tail().end(),
                         history_.heads(), history_.objects().digest()}});
}

} // namespace weft
