#include "replica/state/rival_copies.hpp"

#include "crdt/json_array.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>

namespace weft {
namespace {

std::vector<standing_copy> standing_counts(const counter_store& counter,
                                           std::span<const rival_copy> rivals) {
    std::vector<standing_copy> out;
    auto rest = static_cast<std::uint64_t>(counter.read()); // wraps, as the rows do
    for (const rival_copy& one : rivals) {
        const counter_store::row* row = counter.find(one.note.replica);
        if (row == nullptr || row->reset_op >= one.part.end || row->last_op < one.part.end)
            continue;
        out.push_back({one, {}});
        rest -= one.part.content;
    }
    for (standing_copy& one : out)
        one.content = value(static_cast<std::int64_t>(rest + one.of.part.content));
    return out;
}

// Tells to which copy each item of a text or list belongs. A later item belongs to the copy of the item
// behind which it was inserted, or else of that in front of which it was.
class item_owners {
public:
    static constexpr std::size_t nobody = SIZE_MAX;
    struct piece {
        item_range items;
        item_id after;
        item_id before;
        item_kind kind{};
        bool deleted = false;
        bool is_copied = false;
        std::optional<std::size_t> owner = {}; // a place among the rivals, or `nobody`
    };

    item_owners(const sequence& items, std::span<const rival_copy> rivals) {
        items.for_each_run([&](const item_run& run) { add_run(run, rivals); });
        for (std::size_t at = 0; at < pieces_.size(); ++at) find_owner(at);
    }
    // In the order of the text.
    [[nodiscard]] const std::vector<piece>& pieces() const { return pieces_; }

private:
    // A run may go on beyond a copy.
    void add_run(const item_run& run, std::span<const rival_copy> rivals) {
        const author_id author = run.first.author;
        const auto copy = std::ranges::find(
            rivals, author, [](const rival_copy& one) { return author_of(one.note.replica); });
        const copied_part part = copy == rivals.end() ? copied_part() : copy->part;
        const std::uint64_t end = run.first.clock + run.items();
        piece next{{author, run.first.clock, end}, run.after, run.before, run.kind, run.deleted};
        for (const std::uint64_t cut : {part.first, part.end, end}) {
            if (cut <= next.items.first || cut > end) continue;
            next.items.end = cut;
            next.is_copied = part.first <= next.items.first && next.items.first < part.end;
            next.owner.reset();
            if (next.is_copied) next.owner = static_cast<std::size_t>(copy - rivals.begin());
            by_first_[{author, next.items.first}] = pieces_.size();
            pieces_.push_back(next);
            next.after = {author, cut - 1};
            next.items.first = cut;
        }
    }

    // An item names only older ones, but a chain of them can be as long as the text.
    void find_owner(std::size_t first) {
        for (std::vector<std::size_t> open{first};
             !open.empty() && open.size() <= pieces_.size();) {
            piece& one = pieces_[open.back()];
            std::optional<std::size_t> found = one.owner.value_or(nobody);
            for (const item_id neighbour : {one.after, one.before}) {
                if (one.owner || found != nobody || neighbour == no_item) continue;
                const std::size_t holder = std::prev(by_first_.upper_bound(neighbour))->second;
                found = pieces_[holder].owner;
                if (!found) open.push_back(holder);
            }
            if (!found) continue;
            one.owner = found;
            open.pop_back();
        }
    }

    std::vector<piece> pieces_;
    std::map<item_id, std::size_t> by_first_;
};

value content_for(std::size_t owner, const item_owners& owners, const sequence& items,
                  type_kind kind) {
    std::string text;
    std::vector<value> elements;
    for (const item_owners::piece& one : owners.pieces()) {
        if (!one.deleted && one.kind != item_kind::mark &&
            (one.owner == owner || one.owner == item_owners::nobody))
            items.content_of(one.items, text, elements);
    }
    if (kind == type_kind::text) return value(text);
    for (value& one : elements) {
        if (one.as_object()) one = value("(object)");
    }
    return json_array_of(elements);
}

std::vector<standing_copy> standing_items(const keyspace& state, const sequence_store& store,
                                          type_kind kind, std::span<const rival_copy> rivals) {
    const sequence& items = store.items();
    const item_owners owners(items, rivals);
    std::vector<standing_copy> out;
    for (std::size_t owner = 0; owner < rivals.size(); ++owner) {
        standing_copy left{rivals[owner], {}};
        bool is_seen = false; // marks alone are not
        for (const item_owners::piece& one : owners.pieces()) {
            if (one.deleted || one.owner != owner) continue;
            left.items.push_back(one.items);
            left.has_insertions = left.has_insertions || !one.is_copied;
            is_seen = is_seen || one.kind != item_kind::mark;
        }
        if (!is_seen) {
            store.for_each_dot([&](dot one) {
                left.is_emptied = left.is_emptied || one.replica == left.of.note.replica;
            });
            if (!left.is_emptied || left.of.claim_in(state) == copy_claim::taken_back) continue;
        }
        left.content = content_for(owner, owners, items, kind);
        out.push_back(std::move(left));
    }
    if (std::ranges::all_of(out, &standing_copy::is_emptied)) out.clear();
    return out;
}

} // namespace

value shown_items(const sequence& items, type_kind kind) {
    return content_for(0, item_owners(items, {}), items, kind);
}

std::vector<standing_copy> standing_copies(const keyspace& state, const copy_index::place& where,
                                           std::span<const rival_copy> rivals) {
    const object* there = state.find(path_views(where.path), where.type);
    if (there == nullptr) return {};
    return is_sequence(where.type.kind)
               ? standing_items(state, there->as<sequence_store>(), where.type.kind, rivals)
               : standing_counts(there->as<counter_store>(), rivals);
}

} // namespace weft
