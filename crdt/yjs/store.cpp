#include "crdt/yjs/store.hpp"

#include "crdt/yjs/garbage.hpp"

#include <algorithm>
#include <utility>

namespace weft::yjs {
namespace {

using clock_ranges = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

std::uint64_t end_of(const item& one) { return one.end(); }
std::uint64_t end_of(std::uint64_t to) { return to; }

// The parts of [from, to) that the client's row does not cover.
template <class Rows>
clock_ranges gaps_in(const Rows& rows, std::uint64_t client, std::uint64_t from, std::uint64_t to) {
    clock_ranges out;
    if (auto row = rows.find(client); row != rows.end()) {
        auto at = row->second.upper_bound(from);
        if (at != row->second.begin()) --at;
        for (; at != row->second.end() && at->first < to; ++at) {
            if (at->first > from) out.emplace_back(from, at->first);
            from = std::max(from, end_of(at->second));
        }
    }
    if (from < to) out.emplace_back(from, to);
    return out;
}

// Gives each item and each deleted range of an update, with its client.
template <class TakeItem, class TakeRange>
result<void> scan_update(byte_view update, TakeItem take_item, TakeRange take_range) {
    byte_reader in(update);
    for (std::size_t clients = in.count(3); clients > 0 && in.good(); --clients) {
        std::size_t count = in.count(2);
        for (unit_id at = read_id(in); count > 0; --count) {
            const item one = item::decode_from(in, update, at);
            if (!in.good()) break;
            at.clock = one.end();
            if (one.kind != content::skip) take_item(at.client, one);
        }
    }
    for (std::size_t clients = in.count(2); clients > 0 && in.good(); --clients) {
        const std::uint64_t client = read_number(in);
        for (std::size_t count = in.count(2); count > 0 && in.good(); --count) {
            const std::uint64_t from = read_number(in);
            const std::uint64_t to = from + read_number(in);
            if (to > number_max) in.reject("a deleted range is too long");
            if (to > from) take_range(client, from, to);
        }
    }
    if (!in.at_end()) in.reject("bytes follow its end");
    if (!in.good()) return fail(errc::invalid_argument, "invalid Yjs update: " + in.problem());
    return {};
}

// Frees each item after its visit, so that a large document is not in memory twice.
template <class Visit>
void drain(store::item_row row, Visit visit) {
    for (; !row.empty(); row.erase(row.begin())) visit(row.begin()->second);
}

} // namespace

result<state_vector> parse_vector(byte_view data) {
    byte_reader in(data);
    state_vector out;
    for (std::size_t left = in.count(2); left > 0 && in.good(); --left) {
        unit_id upto = read_id(in);
        out[upto.client] = upto.clock;
    }
    if (!in.good()) return fail(errc::invalid_argument, "invalid state vector: " + in.problem());
    return out;
}

result<store> store::parse(byte_view update) {
    store out;
    auto read = scan_update(
        update,
        [&](std::uint64_t client, const item& one) {
            out.add_items(client, one, out);
            if (one.is_gone()) out.add_range(client, one.clock, one.end());
        },
        [&](std::uint64_t client, std::uint64_t from, std::uint64_t to) {
            out.add_range(client, from, to);
        });
    if (!read) return fail(read.error());
    return out;
}

// A deleted range cuts an item in three. An item behind a gap stands in an outline, too, perhaps in a new
// row.
std::size_t store::items_at_most(byte_view update) {
    std::size_t out = 0;
    unit_id next;
    (void)scan_update(
        update,
        [&](std::uint64_t client, const item& one) {
            out += next == unit_id{client, one.clock} ? 1U : 3U;
            next = {client, one.end()};
        },
        [&](std::uint64_t, std::uint64_t, std::uint64_t) { out += 2; });
    return out;
}

// Removes what says less about the same units. A member that has not seen the mark of a history yet may have
// written that.
void store::make_way_for(std::uint64_t client, const item& fuller) {
    if (fuller.kind == content::collected) return;
    item_row& row = items_.at(client);
    auto at = row.upper_bound(fuller.clock);
    if (at != row.begin() && std::prev(at)->second.end() > fuller.clock) --at;
    while (at != row.end() && at->first < fuller.end()) {
        const auto here = at++;
        if (!here->second.is_gone() || here->second.kind == fuller.kind) continue;
        const item gone = std::move(row.extract(here).mapped());
        const item_cutter cutter(client, gone);
        if (gone.clock < fuller.clock)
            row.emplace(gone.clock, cutter.deleted_part(gone.clock, fuller.clock));
        if (gone.end() > fuller.end())
            row.emplace(fuller.end(), cutter.deleted_part(fuller.end(), gone.end()));
    }
}

void store::add_items(std::uint64_t client, const item& whole, const store& unless_in) {
    item_cutter cutter(client, whole);
    for (auto [from, to] : gaps_in(unless_in.items_, client, whole.clock, whole.end())) {
        item_row& row = items_[client];
        item part = cutter.part(from, to);
        auto next = row.lower_bound(from);
        if (next == row.begin() || !std::prev(next)->second.join(client, part))
            row.emplace_hint(next, from, std::move(part));
    }
}

void store::add_range(std::uint64_t client, std::uint64_t from, std::uint64_t to) {
    range_row& row = deleted_[client];
    auto at = row.upper_bound(from);
    if (at != row.begin() && std::prev(at)->second >= from) --at;
    for (; at != row.end() && at->first <= to; at = row.erase(at)) {
        from = std::min(from, at->first);
        to = std::max(to, at->second);
    }
    row.emplace_hint(at, from, to);
}

bool store::has_gaps() const {
    auto is_missing = [this](const std::optional<unit_id>& unit) {
        return unit && !gaps_in(items_, unit->client, unit->clock, unit->clock + 1).empty();
    };
    for (const auto& [client, row] : items_) {
        for (std::uint64_t at = 0; const auto& [clock, one] : row) {
            if (clock != at || is_missing(one.left) || is_missing(one.right) ||
                is_missing(item_home(one).parent))
                return true;
            at = one.end();
        }
    }
    return false;
}

store store::news_in(store other) const {
    store out;
    for (auto& row : other.items_) {
        if (items_.contains(row.first)) {
            drain(std::move(row.second),
                  [&](const item& one) { out.add_items(row.first, one, *this); });
        } else {
            out.items_.emplace(row.first, std::move(row.second));
        }
    }
    for (const auto& [client, row] : other.deleted_) {
        for (auto [begin, end] : row) {
            for (auto [from, to] : gaps_in(deleted_, client, begin, end))
                out.add_range(client, from, to);
        }
    }
    return out;
}

void store::add(store other) {
    for (auto& row : other.items_) {
        if (!items_.contains(row.first)) {
            items_.emplace(row.first, std::move(row.second));
            continue;
        }
        drain(std::move(row.second), [&](const item& one) {
            make_way_for(row.first, one);
            add_items(row.first, one, *this);
        });
    }
    add_deletions(other);
}

void store::add_outline(const store& other) {
    for (const auto& [client, row] : other.items_) {
        for (const auto& [clock, one] : row) add_items(client, {clock, one.length}, *this);
    }
    add_deletions(other);
}

void store::add_deletions(const store& other) {
    for (const auto& [client, row] : other.deleted_) {
        for (auto [from, to] : row) add_range(client, from, to);
    }
}

bytes store::encode_vector() const {
    byte_writer out;
    out.varint(items_.size());
    for (const auto& [client, row] : items_) {
        std::uint64_t upto = 0;
        for (auto at = row.begin(); at != row.end() && at->first == upto; ++at)
            upto = at->second.end();
        out.varint(client);
        out.varint(upto);
    }
    return out.take();
}

void store::collect_children() {
    auto is_deleted = [this](unit_id unit) {
        return gaps_in(deleted_, unit.client, unit.clock, unit.clock + 1).empty();
    };
    for (unit_id first : children_of_deleted(*this, is_deleted)) {
        item& child = items_.at(first.client).at(first.clock);
        child = {child.clock, child.length};
        add_range(first.client, child.clock, child.end());
    }
}

void store::compact(deleted_content how) {
    const bool drops = how == deleted_content::drop && has_deletions();
    if (drops) collect_children();
    for (auto& of_client : items_) {
        const std::uint64_t client = of_client.first;
        item_row& row = of_client.second;
        auto append = [&](item one) {
            const std::uint64_t clock = one.clock;
            if (row.empty() || !row.rbegin()->second.join(client, one))
                row.emplace_hint(row.end(), clock, std::move(one));
        };
        drain(std::exchange(row, {}), [&](item& whole) {
            if (!drops) return append(std::move(whole));
            std::uint64_t at = whole.clock;
            item_cutter cutter(client, whole);
            for (auto [from, to] : gaps_in(deleted_, client, at, whole.end())) {
                if (from > at) append(cutter.deleted_part(at, from));
                append(cutter.part(from, to));
                at = to;
            }
            if (at < whole.end()) append(cutter.deleted_part(at, whole.end()));
        });
    }
}

} // namespace weft::yjs
