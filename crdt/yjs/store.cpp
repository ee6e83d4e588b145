#include "crdt/yjs/store.hpp"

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

void encode_row(byte_writer& out, std::uint64_t client, const std::vector<item>& row) {
    byte_writer body;
    std::size_t count = row.size();
    for (std::uint64_t at = row.front().clock; const item& one : row) {
        if (one.clock > at) {
            item{at, one.clock - at, content::skip}.encode_to(body);
            ++count;
        }
        one.encode_to(body);
        at = one.end();
    }
    out.varint(count);
    out.varint(client);
    out.varint(row.front().clock);
    out.raw(body.view());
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
    byte_reader in(update);
    store out;
    for (std::size_t clients = in.count(3); clients > 0 && in.good(); --clients) {
        std::size_t count = in.count(2);
        for (unit_id at = read_id(in); count > 0; --count) {
            item one = item::decode_from(in, update, at);
            if (!in.good()) break;
            at.clock = one.end();
            if (one.kind != content::skip) out.add_items(at.client, one, out);
            if (one.is_gone()) out.add_range(at.client, one.clock, one.end());
        }
    }
    for (std::size_t clients = in.count(2); clients > 0 && in.good(); --clients) {
        const std::uint64_t client = read_number(in);
        for (std::size_t count = in.count(2); count > 0 && in.good(); --count) {
            const std::uint64_t from = read_number(in);
            const std::uint64_t to = from + read_number(in);
            if (to > number_max) in.reject("a deleted range is too long");
            if (to > from) out.add_range(client, from, to);
        }
    }
    if (!in.at_end()) in.reject("bytes follow its end");
    if (!in.good()) return fail(errc::invalid_argument, "invalid Yjs update: " + in.problem());
    return out;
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

store store::news_in(const store& other) const {
    store out;
    for (const auto& [client, row] : other.items_) {
        for (const auto& [clock, one] : row) out.add_items(client, one, *this);
    }
    for (const auto& [client, row] : other.deleted_) {
        for (auto [begin, end] : row) {
            for (auto [from, to] : gaps_in(deleted_, client, begin, end))
                out.add_range(client, from, to);
        }
    }
    return out;
}

void store::add(const store& other) {
    for (const auto& [client, row] : other.items_) {
        for (const auto& [clock, one] : row) add_items(client, one, *this);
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

std::map<std::uint64_t, std::vector<item>> store::items(const state_vector& has) const {
    std::map<std::uint64_t, std::vector<item>> out;
    for (const auto& row : items_) {
        const std::uint64_t client = row.first;
        const auto known = has.find(client);
        std::vector<item> some;
        auto append = [&](item one) {
            if (some.empty() || !some.back().join(client, one)) some.push_back(std::move(one));
        };
        for (const auto& [clock, whole] : row.second) {
            std::uint64_t at = std::max(clock, known == has.end() ? 0 : known->second);
            if (at >= whole.end()) continue;
            item_cutter cutter(client, whole);
            for (auto [from, to] : gaps_in(deleted_, client, at, whole.end())) {
                if (from > at) append(cutter.deleted_part(at, from));
                append(cutter.part(from, to));
                at = to;
            }
            if (at < whole.end()) append(cutter.deleted_part(at, whole.end()));
        }
        if (!some.empty()) out.emplace_hint(out.end(), client, std::move(some));
    }
    return out;
}

// Higher clients come first, as in Yjs, which then places concurrent items faster.
bytes store::encode(const state_vector& has) const {
    byte_writer out;
    const auto rows = items(has);
    out.varint(rows.size());
    for (auto row = rows.rbegin(); row != rows.rend(); ++row)
        encode_row(out, row->first, row->second);
    out.varint(deleted_.size());
    for (auto row = deleted_.rbegin(); row != deleted_.rend(); ++row) {
        out.varint(row->first);
        out.varint(row->second.size());
        for (auto [from, to] : row->second) {
            out.varint(from);
            out.varint(to - from);
        }
    }
    return out.take();
}

} // namespace weft::yjs
