// Writes a store as updates.
#include "base/check.hpp"
#include "crdt/yjs/store.hpp"

#include <algorithm>
#include <utility>

namespace weft::yjs {
namespace {

class update_writer {
public:
    // The items of one client follow each other, in the order of their clocks.
    void add(std::uint64_t client, const item& one) {
        if (client != first_.client) end_row();
        if (row_items_ == 0) {
            first_ = {client, one.clock};
            end_ = one.clock;
        }
        WEFT_CHECK(one.clock >= end_);
        if (one.clock > end_) append({end_, one.clock - end_, content::skip});
        append(one);
    }
    [[nodiscard]] std::size_t size() const { return rows_.size() + row_.size(); }

    [[nodiscard]] bytes finish(const std::map<std::uint64_t, store::range_row>& deleted) && {
        end_row();
        byte_writer out;
        out.varint(clients_);
        out.raw(rows_.take());
        out.varint(deleted.size());
        for (auto row = deleted.rbegin(); row != deleted.rend(); ++row) {
            out.varint(row->first);
            out.varint(row->second.size());
            for (auto [from, to] : row->second) {
                out.varint(from);
                out.varint(to - from);
            }
        }
        return out.take();
    }

private:
    void append(const item& one) {
        one.encode_to(row_);
        end_ = one.end();
        ++row_items_;
    }
    void end_row() {
        if (row_items_ == 0) return;
        rows_.varint(std::exchange(row_items_, 0));
        rows_.varint(first_.client);
        rows_.varint(first_.clock);
        rows_.raw(row_.take());
        ++clients_;
    }

    byte_writer rows_; // those that are ended
    byte_writer row_;
    std::size_t clients_ = 0;
    std::size_t row_items_ = 0;
    unit_id first_; // of the open row
    std::uint64_t end_ = 0;
};

// Gives each item that `has` does not cover, with its first clock that is not. Higher clients come first, as
// in Yjs, which then places concurrent items faster.
template <class Visit>
void visit_missing(const store& all, const state_vector& has, Visit visit) {
    for (auto row = all.items().rbegin(); row != all.items().rend(); ++row) {
        const auto known = has.find(row->first);
        for (const auto& [clock, whole] : row->second) {
            const std::uint64_t from = std::max(clock, known == has.end() ? 0 : known->second);
            if (from < whole.end()) visit(row->first, whole, from);
        }
    }
}

bool is_large_value(const item& unit) {
    constexpr std::size_t large_bytes = 256;
    return unit.body.size() >= large_bytes && unit.kind != content::mark;
}

} // namespace

bytes store::encode(const state_vector& has) const {
    update_writer out;
    visit_missing(*this, has, [&](std::uint64_t client, const item& whole, std::uint64_t from) {
        if (from == whole.clock) return out.add(client, whole);
        out.add(client, item_cutter(client, whole).part(from, whole.end()));
    });
    return std::move(out).finish(deleted_);
}

// A client must not see half a document: Yjs would delete formats whose text has not come yet, and editors
// delete elements that seem invalid. Yjs holds all units of a client back until it has the first. So the
// first unit of each client is in the last piece. Only large values that would overfill it come earlier.
std::vector<bytes> store::encode_pieces(const state_vector& has, std::size_t piece_bytes) const {
    std::vector<bytes> out;
    update_writer piece;
    update_writer last;
    std::optional<std::uint64_t> held_client;
    visit_missing(*this, has, [&](std::uint64_t client, const item& whole, std::uint64_t from) {
        for (item_cutter cutter(client, whole); from < whole.end();) {
            const bool is_first = held_client != client;
            const item part = cutter.part(
                from, cutter.end_of_part(from, is_first ? 1 : piece_bytes - piece.size()));
            from = part.end();
            const bool is_held = is_first && (last.size() < piece_bytes || !is_large_value(part));
            if (is_held) held_client = client;
            (is_held ? last : piece).add(client, part);
            if (piece.size() >= piece_bytes) out.push_back(std::exchange(piece, {}).finish({}));
        }
    });
    if (piece.size() > 0) out.push_back(std::move(piece).finish({}));
    out.push_back(std::move(last).finish(deleted_));
    return out;
}

} // namespace weft::yjs
