#pragma once
#include "replica/state/field_value.hpp"
#include "resolve/rules.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class keyspace;

// A key with the value by which it is ordered. The key shares its bytes with the keyspace; its type means
// nothing here.
struct ranked_key {
    value rank;
    child_key key;
    static constexpr bool trivially_relocatable = true;
};
// A place among ranked keys.
struct rank_probe {
    const value& rank;
    std::string_view key = {};
    bool behind_all_keys = false;
};
// The order of an index: by rank, as SQL compares, then by key.
struct rank_less {
    // `probe` gives either kind of key in the form that is compared.
    static rank_probe probe(const ranked_key& of) { return {of.rank, of.key.name()}; }
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): it is used only during a comparison
    static const rank_probe& probe(const rank_probe& of) { return of; }
    // See ordered_map.
    static std::uint64_t head(const auto& of) { return head_as_sql(of.rank); }
    bool operator()(const auto& one, const auto& other) const {
        const rank_probe& a = probe(one);
        const rank_probe& b = probe(other);
        if (auto order = compare_as_sql(a.rank, b.rank); std::is_neq(order))
            return std::is_lt(order);
        if (a.behind_all_keys || b.behind_all_keys) return !a.behind_all_keys;
        return a.key < b.key;
    }
};
// The entries of an index, in order.
using ranked_keys = ordered_map<ranked_key, no_payload, rank_less>;

// The keys with a prefix, in the order of one field of their maps. A key without that field has the rank
// null. Expired objects stay in the index until they are removed.
//
//   unknown  the rank is value::absent where the index does not know what readers see: a rule may decide the
//            field, or it is a long text, or it holds several values. Readers look at these keys themselves
//   cost     a change of the field: O(log n). Copies share their memory, as those of a keyspace do
class field_index {
public:
    static constexpr std::size_t entry_bytes = 40; // with the free room in its leaf

    // `ruled_by` is null if there are no rules.
    field_index(std::string prefix, std::string field, std::shared_ptr<const rules> ruled_by);

    // The index covers the keys with this prefix.
    [[nodiscard]] const std::string& prefix() const { return prefix_; }
    // The field by which the keys are ordered.
    [[nodiscard]] const std::string& field() const { return field_; }
    // Some keys are missing until is_whole.
    [[nodiscard]] const ranked_keys& keys() const { return keys_; }

    // Adds the next `count` keys of the state. Until the index is whole, it follows the changes of the keys
    // that it has passed.
    void build(const keyspace& state, std::size_t count);
    // Whether `build` has passed all keys, so that queries may use the index.
    [[nodiscard]] bool is_whole() const { return !next_; }

    // Around each change of a key. An empty `field` stands for all fields.
    void before_change(const map_store& root, std::string_view key, std::string_view field) {
        follows_ = (field.empty() || same_name(field, field_)) && covers(key);
        if (follows_) before_ = entry_of(root, key);
    }
    // Follows each before_change. `came_or_went`: an object of the key appeared or vanished.
    void after_change(const map_store& root, std::string_view key, bool came_or_went) {
        if (follows_ || (came_or_went && covers(key))) update(root, key);
    }

    bool release(std::size_t& left); // see ordered_map
    // For tests; builds the index again.
    void check_invariants(const keyspace& state) const;

private:
    [[nodiscard]] bool covers(std::string_view key) const;
    [[nodiscard]] std::optional<ranked_key> entry_of(const map_store& root,
                                                     std::string_view key) const;
    [[nodiscard]] value rank_in(const map_store& fields, std::string_view key) const;
    void update(const map_store& root, std::string_view key);

    std::string prefix_;
    std::string field_;
    std::shared_ptr<const rules> ruled_by_;
    ranked_keys keys_;
    std::optional<std::string> next_; // the first key that `build` has not passed
    bool follows_ = false;            // the change in progress may change the field
    std::optional<ranked_key> before_;
};

// Of the finished indexes on that field that cover the prefix, the one with the fewest other keys. Null if
// there is none.
[[nodiscard]] const field_index* index_for(const std::vector<field_index>& all,
                                           std::string_view prefix, std::string_view field);

} // namespace weft
