#pragma once
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/paging/packed_key.hpp"

namespace weft {

// The flat records of one keyspace by their keys, with their tables. Copies are O(1) and independent.
class flat_keys {
public:
    using record_map = ordered_map<child_key, flat_record, child_less>;

    [[nodiscard]] const record_map& records() const { return records_; }
    [[nodiscard]] record_map::const_iterator from(std::string_view first) const {
        return records_.lower_bound(child_ref{first, {}});
    }
    // These three give a key as the readers of blocks take it. It is valid until this object changes.
    [[nodiscard]] packed_key as_cold(std::string_view key, const flat_record& record) const {
        return {.key = key,
                .parts = record.content(),
                .state_bytes = record.state_bytes(),
                .marks = mark_flat,
                .tables = &tables_};
    }
    [[nodiscard]] packed_key as_cold(const record_map::entry& one) const {
        return as_cold(one.key.name(), one.value);
    }
    [[nodiscard]] std::optional<packed_key> find(std::string_view key) const {
        const auto* one = records_.find_entry(child_ref{key, {}});
        return one == nullptr ? std::nullopt : std::optional(as_cold(*one));
    }

    [[nodiscard]] flat_tables& tables() { return tables_; }
    [[nodiscard]] const flat_tables& tables() const { return tables_; }
    // The record must be encoded with these tables, and the caller counts it there.
    void add(std::string_view key, flat_record fresh);
    // For these two the key must be here.
    void replace(std::string_view key, flat_record fresh);
    void erase(std::string_view key);

    // Without the tables.
    [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }
    // What the keys took as trees.
    [[nodiscard]] std::uint64_t state_bytes() const { return state_bytes_; }
    bool release(std::size_t& left); // see ordered_map
    void check_invariants() const;

private:
    record_map records_;
    flat_tables tables_;
    std::uint64_t memory_bytes_ = 0;
    std::uint64_t state_bytes_ = 0;
};

} // namespace weft
