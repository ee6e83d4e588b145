// How a state that fits its budget leaves its blocks.
#include "replica/state/paging/cold_keys.hpp"

namespace weft {

// A block goes before its keys come, so none of them has a stale form.
std::uint64_t cold_keys::unpack_block(keyspace& of) {
    std::uint64_t done = table_.block_bytes();
    for (block_reader in = table_.take_first(&flat_.tables()); const auto one = in.next();) {
        if (is_written(one->key)) continue;
        done += one->state_bytes;
        if (one->is_flat() && flat_map(one->parts, flat_.tables()).is_plain()) {
            flat_.add(one->key, flat_record(one->parts, one->state_bytes));
            continue;
        }
        keyspace decoded;
        decode(*one, decoded);
        take_in(of, *one, decoded);
    }
    return done;
}

bool cold_keys::unpack(keyspace& of, std::uint64_t work_bytes) {
    drop_removed(of);
    unpin();
    std::uint64_t done = 0;
    while (done < work_bytes && !table_.blocks().empty()) done += unpack_block(of);
    of.expiries_.count_cold(expiring_, table_.next_ms());
    for (field_index& one : of.indexes_) {
        while (done < work_bytes && one.entries().table() != nullptr)
            done += one.entries().unpack_block();
    }
    if (done >= work_bytes) return false;
    end_growth(of);
    cache_.reset();
    table_ = block_table(0, nullptr);
    written_ = {};
    sweep_ = {};
    return true;
}

} // namespace weft
