#include "crdt/sequence/sequence_store.hpp"

#include "base/check.hpp"
#include "crdt/sequence/format_marks.hpp"

#include <xxhash.h>

#include <algorithm>
#include <utility>

namespace weft {
namespace {

using words = std::array<std::uint64_t, 2>;

void add(words& to, const words& part) {
    to[0] += part[0];
    to[1] += part[1];
}
void subtract(words& from, const words& part) {
    from[0] -= part[0];
    from[1] -= part[1];
}

std::uint64_t hash_of(const value& content) {
    byte_writer out;
    out.reserve(16 + content.content_bytes());
    encode(out, content);
    return XXH3_64bits(out.view().data(), out.size());
}

std::uint64_t hash_of(std::string_view character, const value* element) {
    if (element != nullptr) return hash_of(*element);
    std::uint64_t out = 0;
    for (char c : character) out = out << 8U | static_cast<unsigned char>(c);
    return out;
}

// The hash of a visible item together with the visible item in front of it: one link of the digest.
words hash_beside(item_id before, item_id item, std::uint64_t content) {
    std::array<std::uint64_t, 5> all = {static_cast<std::uint64_t>(before.author), before.clock,
                                        static_cast<std::uint64_t>(item.author), item.clock,
                                        content};
    XXH128_hash_t hash = XXH3_128bits(all.data(), sizeof all);
    return {hash.low64, hash.high64};
}

// A mark counts by itself: where it stands follows from its item.
words hash_of_mark(item_id item, std::span<const value> name_and_value) {
    return hash_beside(no_item, item, hash_of(name_and_value[0]) * 31 + hash_of(name_and_value[1]));
}

// What consecutive visible items add to the digest. `with` is the sum of their links and the link of the next
// item. `without` is the link that the next item would have without them.
struct stretch {
    words with{};
    words without{};
};
stretch stretch_at(const sequence& items, std::uint32_t position, std::uint32_t count) {
    stretch out;
    item_id in_front = no_item; // of the whole stretch
    item_id last = no_item;
    std::uint32_t at = position == 0 ? 0 : position - 1;
    items.for_each_shown(at, [&](item_id item, std::string_view character, const value* element) {
        if (at < position) {
            in_front = last = item;
        } else {
            std::uint64_t content = hash_of(character, element);
            add(out.with, hash_beside(last, item, content));
            last = item;
            if (at == position + count) out.without = hash_beside(in_front, item, content);
        }
        return at++ < position + count;
    });
    return out;
}

words marks_of(const sequence& items) {
    words out{};
    items.for_each_run([&](const item_run& run) {
        if (run.kind == item_kind::mark && !run.deleted)
            add(out, hash_of_mark(run.first, run.values));
    });
    return out;
}

words digest_of(const sequence& items) {
    words out = stretch_at(items, 0, items.size().points).with;
    add(out, marks_of(items));
    return out;
}

} // namespace

sequence_store::body::body() = default;
sequence_store::body::body(const body& other)
    : written(other.written), items(other.items), order(other.order) {}
sequence_store::body::~body() = default;

void sequence_store::body::destroy() noexcept { delete this; }

const sequence_store::body& sequence_store::nothing() {
    static const auto& empty = *new body();
    return empty;
}

sequence_store::body& sequence_store::own() {
    if (!body_) {
        body_ = counted_pointer<body>(new body);
    } else if (body_.shared()) {
        body_ = counted_pointer<body>(new body(*body_.get()));
    }
    return *body_.get();
}

void sequence_store::insert_items(const insertion& what, author_id by, sequence_undo* undo,
                                  shown_effect& effect) {
    std::vector<shown_change>& shown = effect.changes.emplace();
    item_run run = placed(what, body_->items, by);
    std::uint64_t items = run.items();
    // An honest author names only what it has seen, and that is here.
    if (items == 0 || items >= UINT32_MAX - run.first.clock || body_->items.lacks(run)) return;
    body_->items.insert(run);
    if (undo != nullptr) undo->inserted = run.first;
    if (run.kind == item_kind::mark) {
        add(body_->order, hash_of_mark(run.first, run.values));
        if (body_->items.has_paired_marks()) {
            if (!effect.is_wanted) return effect.changes.reset();
            shown = body_->items.formats().effect_of(body_->items, run.first);
        } else if (std::uint32_t points = body_->items.reach_of(run.first).points; points > 0) {
            shown.push_back({body_->items.position_of(run.first).points,
                             0,
                             0,
                             points,
                             {{std::string(run.values[0].as_text().value_or("")), run.values[1]}}});
        }
        return;
    }
    std::uint32_t position = body_->items.position_of(run.first).points;
    std::uint32_t count =
        body_->items.position_of({by, run.first.clock + items - 1}).points + 1 - position;
    stretch fresh = stretch_at(body_->items, position, count);
    add(body_->order, fresh.with);
    subtract(body_->order, fresh.without);
    shown.push_back({position, 0, count, 0, body_->items.formatted_anew(run.first)});
    if (shown.back().attributes.empty() || !body_->items.has_paired_marks()) return;
    if (!effect.is_wanted) return effect.changes.reset();
    shown.back().attributes = body_->items.formats().beginning_at(body_->items, position);
}

void sequence_store::erase(const std::vector<item_range>& what, sequence_undo* undo,
                           shown_effect& effect) {
    std::vector<shown_change>& shown = effect.changes.emplace();
    body& mine = own();
    if (undo != nullptr) *undo = {mine.written, mine.order};
    std::vector<std::pair<std::uint32_t, item_range>> parts; // by position
    for (const item_range& part : mine.items.shown_in(what))
        parts.emplace_back(mine.items.position_of({part.author, part.first}).points, part);
    std::stable_sort(parts.begin(), parts.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    bool in_order = true; // else parts that get new attributes overlap
    auto shown_end = [&] { return shown.empty() ? 0 : shown.back().at + shown.back().formatted; };
    std::vector<item_id> marks; // among pairs they go last, so that one pass finds their effect
    for (const auto& [unused, range] : parts) {
        const item_id item{range.author, range.first};
        if (mine.items.has_paired_marks() && mine.items.mark_at(item) != nullptr) {
            marks.push_back(item);
            continue;
        }
        mine.items.erase(range, [&](const item_range& part) {
            if (undo != nullptr) undo->erased.push_back(part);
            item_id first{part.author, part.first};
            std::uint32_t position = mine.items.position_of(first).points;
            in_order = in_order && position >= shown_end();
            if (const value* name = mine.items.mark_at(first)) {
                sequence::mark_reach reach = mine.items.reach_of(first);
                if (reach.points > 0)
                    shown.push_back({position,
                                     0,
                                     0,
                                     reach.points,
                                     {{std::string(name->as_text().value_or("")), reach.before}}});
                return subtract(mine.order, hash_of_mark(first, {name, 2}));
            }
            std::uint32_t count =
                mine.items.position_of({part.author, part.end - 1}).points + 1 - position;
            stretch gone = stretch_at(mine.items, position, count);
            subtract(mine.order, gone.with);
            add(mine.order, gone.without);
            if (shown.empty() || shown.back().at != position) shown.push_back({position});
            shown.back().erased += count;
        });
    }
    std::ranges::sort(marks);
    if (!marks.empty() && effect.is_wanted) {
        std::vector<shown_change> formats = shown_by(mine.items, marks, marks_change::go);
        in_order = in_order && (formats.empty() || shown.empty());
        if (shown.empty()) shown = std::move(formats);
    }
    for (const item_id item : marks) {
        mine.items.erase({item.author, item.clock, item.clock + 1}, [&](const item_range& part) {
            if (undo != nullptr) undo->erased.push_back(part);
            subtract(mine.order, hash_of_mark(item, {mine.items.mark_at(item), 2}));
        });
    }
    if (!in_order || (!marks.empty() && !effect.is_wanted)) effect.changes.reset();
}

void sequence_store::take_back(sequence_undo&& undo) {
    body& mine = own();
    for (const item_range& range : undo.erased) mine.items.restore(range);
    if (undo.inserted != no_item) mine.items.retract(undo.inserted);
    mine.written = std::move(undo.written);
    mine.order = undo.order;
}

void sequence_store::tidy() {
    if (body_ && items().is_untidy()) own().items.tidy();
}

void sequence_store::join_items(const sequence& other) {
    body_->items.join(other);
    body_->order = digest_of(body_->items);
}

sequence_store sequence_store::removed() const {
    sequence_store out = *this;
    if (!out.body_) return out;
    body& mine = out.own();
    mine.written = {};
    mine.order = {};
    for (const item_range& all : mine.items.clocks()) mine.items.erase(all);
    return out;
}

void sequence_store::append(const sequence_store& part) {
    body& mine = own();
    for (const auto& each : part.written()) mine.written.insert(each);
    std::uint32_t before = mine.items.size().points;
    part.items().for_each_run([&](const item_run& run) { (void)mine.items.append(run); });
    add(mine.order, stretch_at(mine.items, before, mine.items.size().points - before).with);
    add(mine.order, marks_of(part.items()));
}

std::optional<item_id> sequence_store::encode_part(byte_writer& out, std::optional<item_id> from,
                                                   std::size_t bytes_target) const {
    (from ? dot_set() : written()).encode_to(out);
    return items().encode_part(out, from, bytes_target);
}

sequence_store sequence_store::decode_from(byte_reader& in) {
    sequence_store out;
    body& mine = out.own();
    mine.written = dot_set::decode_from(in);
    mine.items.append_from(in);
    if (in.good()) mine.order = digest_of(mine.items);
    return out;
}

bool sequence_store::operator==(const sequence_store& other) const {
    return body_.get() == other.body_.get() ||
           (written() == other.written() && items() == other.items());
}

void sequence_store::check_invariants() const {
    items().check_invariants();
    WEFT_CHECK(order() == digest_of(items()));
}

} // namespace weft
