#include "crdt/yjs/tree.hpp"

#include <algorithm>
#include <deque>
#include <set>

namespace weft::yjs {
namespace {

constexpr std::uint64_t comparisons_max = 100'000'000;

// An item that is not cut again, in its row. A row is the list of a type, or the values of one key.
struct cell {
    item what;
    std::uint64_t client = 0;
    bool is_placed = false;
    cell** row = nullptr; // null inside of what is deleted
    cell* origin = nullptr;
    cell* next = nullptr;
    std::size_t inner = 0;
    std::uint64_t compared = 0;              // the number of the last comparison with it
    std::vector<std::uint64_t> waiting = {}; // clients whose next cell needs this one
};

class tree_builder {
public:
    explicit tree_builder(const store& document) { cut(document.items()); }

    result<tree> build() && {
        for (const auto& [client, column] : columns_) ready_.push_back(client);
        while (!ready_.empty() && comparisons_ <= comparisons_max) {
            client_column& column = columns_.at(ready_.back());
            if (column.placed < column.cells.size() && try_to_place(column.cells[column.placed])) {
                std::vector<std::uint64_t> freed = std::move(column.cells[column.placed++].waiting);
                ready_.insert(ready_.end(), freed.begin(), freed.end());
            } else {
                ready_.pop_back();
            }
        }
        if (comparisons_ > comparisons_max)
            return fail(errc::over_limit,
                        "the document has too many concurrent items at one place");
        for (const type_rows& rows : types_) out_.nodes.push_back(shown(rows));
        out_.hides_content = std::ranges::any_of(columns_, [](const auto& e) {
            return e.second.placed < e.second.cells.size() && e.second.unplaced_units > 0;
        });
        return std::move(out_);
    }

private:
    struct client_column {
        std::vector<cell> cells; // up to the first gap
        std::size_t placed = 0;
        std::uint64_t unplaced_units = 0; // that are not deleted, also behind a gap
    };
    struct type_rows {
        cell* list = nullptr;
        std::map<std::string_view, cell*> keys = {};
    };

    // Cuts wherever an item names a neighbour.
    void cut(const std::map<std::uint64_t, store::item_row>& all) {
        std::map<std::uint64_t, std::set<std::uint64_t>> cuts;
        for (const auto& [client, row] : all) {
            for (const auto& [clock, one] : row) {
                if (one.left) cuts[one.left->client].insert(one.left->clock + 1);
                if (one.right) cuts[one.right->client].insert(one.right->clock);
            }
        }
        for (const auto& [client, row] : all) {
            const std::set<std::uint64_t>& places = cuts[client];
            std::vector<cell>& cells = columns_[client].cells;
            cells.reserve(row.size());
            for (std::uint64_t at = 0; const auto& [clock, whole] : row) {
                if (!whole.is_gone()) columns_[client].unplaced_units += whole.length;
                if (clock != at) continue;
                for (item_cutter cutter(client, whole); at < whole.end();
                     at = cells.back().what.end()) {
                    auto next = places.upper_bound(at);
                    cells.push_back(
                        {cutter.part(at, next == places.end() ? whole.end()
                                                              : std::min(*next, whole.end())),
                         client});
                }
            }
        }
    }

    cell* find(unit_id unit) {
        auto column = columns_.find(unit.client);
        if (column == columns_.end()) return nullptr;
        std::vector<cell>& cells = column->second.cells;
        auto at = std::ranges::upper_bound(cells, unit.clock, {},
                                           [](const cell& one) { return one.what.end(); });
        return at == cells.end() ? nullptr : &*at;
    }

    bool try_to_place(cell& fresh) {
        const item_home home(fresh.what);
        bool can = true;
        auto needed = [&](const std::optional<unit_id>& unit) {
            cell* found = unit && can ? find(*unit) : nullptr;
            if (found != nullptr && !found->is_placed) found->waiting.push_back(fresh.client);
            can = can && (!unit || (found != nullptr && found->is_placed));
            return found;
        };
        cell* left = needed(fresh.what.left);
        const cell* right = needed(fresh.what.right);
        const cell* parent = needed(home.parent);
        if (!can) return false;
        fresh.is_placed = true;
        if (!fresh.what.is_gone()) columns_.at(fresh.client).unplaced_units -= fresh.what.length;
        fresh.origin = left;
        if (fresh.what.kind == content::type) fresh.inner = new_type();
        if (left != nullptr || right != nullptr) {
            bool is_lost = right != nullptr && right->row == nullptr;
            if (!is_lost) fresh.row = left != nullptr ? left->row : right->row;
        } else if (home.root || (parent != nullptr && parent->what.kind == content::type)) {
            type_rows& rows = types_[parent != nullptr ? parent->inner : root_named(*home.root)];
            fresh.row = fresh.what.has_key ? &rows.keys[home.key] : &rows.list;
        }
        if (fresh.row != nullptr) insert(fresh, right);
        return true;
    }

    // YATA (Nicolaescu, Jahns, Derntl and Klamma, 2016), with the second origin that Yjs adds. An item that
    // began among those that were passed stays with its origin.
    void insert(cell& fresh, const cell* right) {
        cell** link = fresh.origin == nullptr ? fresh.row : &fresh.origin->next;
        const std::uint64_t begun = comparisons_;
        std::uint64_t passed = begun; // `fresh` goes behind all that were compared up to here
        for (cell* other = *link; other != nullptr && other != right; other = other->next) {
            other->compared = ++comparisons_;
            bool passes = false;
            if (other->origin == fresh.origin) {
                passes = other->client < fresh.client;
                if (!passes && other->what.right == fresh.what.right) break;
            } else {
                if (other->origin == nullptr || other->origin->compared <= begun) break;
                passes = other->origin->compared <= passed;
            }
            if (!passes) continue;
            link = &other->next;
            passed = comparisons_;
        }
        fresh.next = *link;
        *link = &fresh;
    }

    std::size_t new_type() {
        types_.emplace_back();
        return types_.size() - 1;
    }

    std::size_t root_named(std::string_view name) {
        auto [at, is_new] = out_.roots.emplace(name, 0);
        if (is_new) at->second = new_type();
        return at->second;
    }

    static tree::node shown(const type_rows& rows) {
        auto entry_of = [](cell& one) {
            return tree::entry{one.what.kind, one.what.length, std::move(one.what.body), one.inner};
        };
        tree::node out;
        for (cell* one = rows.list; one != nullptr; one = one->next) {
            if (!one->what.is_gone()) out.list.push_back(entry_of(*one));
        }
        for (auto [key, last] : rows.keys) {
            while (last->next != nullptr) last = last->next;
            if (!last->what.is_gone()) out.map.emplace(key, entry_of(*last));
        }
        return out;
    }

    std::map<std::uint64_t, client_column> columns_;
    std::vector<std::uint64_t> ready_; // clients whose next cell may be placed
    std::deque<type_rows> types_;
    std::uint64_t comparisons_ = 0;
    tree out_;
};

} // namespace

result<tree> tree::of(store document) {
    document.compact(deleted_content::drop);
    tree_builder builder(document);
    document = {};
    return std::move(builder).build();
}

} // namespace weft::yjs
