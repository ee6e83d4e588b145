#pragma once
#include "replica/state/index_entries.hpp"
#include "replica/state/map_view.hpp"
#include "resolve/rules.hpp"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class keyspace;

// A set of value_kind, with one bit for each.
using kind_bits = std::uint32_t;
// The set of only that kind.
[[nodiscard]] constexpr kind_bits bit_of(value_kind kind) {
    return kind_bits{1} << static_cast<unsigned>(kind);
}

// The keys with a prefix, in the order of one field of their maps. A key without that field has the rank
// null. Expired objects stay in the index until they are removed.
//
//   unknown  the rank is value::absent where the index does not know what readers see: a rule may decide the
//            field, or it is a long text, or it holds several values. Readers look at these keys themselves
//   cost     a change of the field: O(log n). Copies share their memory, as those of a keyspace do
class field_index {
public:
    static constexpr std::size_t entry_bytes = index_entries::entry_bytes; // of one in memory

    // `ruled_by` is null if there are no rules.
    field_index(std::string prefix, std::string field, std::shared_ptr<const rules> ruled_by);

    // The index covers the keys with this prefix.
    [[nodiscard]] const std::string& prefix() const { return prefix_; }
    // The field by which the keys are ordered.
    [[nodiscard]] const std::string& field() const { return field_; }
    // Some keys are missing until is_whole.
    [[nodiscard]] const index_entries& entries() const { return entries_; }
    [[nodiscard]] index_entries& entries() { return entries_; }
    // The same, valid until the next write. If some entries are packed, this makes a whole copy in memory. So
    // weft itself uses index_cursor.
    [[nodiscard]] const ranked_keys& keys() const;

    // The kinds of the values behind the ranks that are not null; `absent` if a rank is unknown. A rank alone
    // does not tell 1 from 1.0, from true or from a time.
    [[nodiscard]] kind_bits kinds() const;

    // Goes on under these rules, if the entries hold under them. If not, the index has to be built anew.
    [[nodiscard]] bool follow(const rules& in_force);

    // Adds the next `count` keys of the state. Until the index is whole, it follows the changes of the keys
    // that it has passed.
    void build(const keyspace& state, std::size_t count);
    // Whether `build` has passed all keys, so that queries may use the index.
    [[nodiscard]] bool is_whole() const { return !next_; }

    // Around each change of a key. An empty `field` stands for all fields.
    void before_change(const map_store& root, std::string_view key, std::string_view field) {
        // Packed entries are changed unread, so it must always be known what was there.
        follows_ = (field.empty() || same_name(field, field_) || entries_.table() != nullptr) &&
                   covers(key);
        if (follows_) before_ = entry_of(root, key);
    }
    // Follows each before_change. `came_or_went`: an object of the key appeared or vanished.
    void after_change(const map_store& root, std::string_view key, bool came_or_went) {
        if (follows_ || (came_or_went && covers(key))) update(entry_of(root, key), key);
    }
    // In place of these two, for a key that has only a map, before and after. `before` may be none.
    void replace(std::string_view key, const map_view& before, const map_view& after);

    bool release(std::size_t& left); // see ordered_map
    // For tests; builds the index again.
    void check_invariants(const keyspace& state) const;

private:
    friend class checkpoint_codec;

    // What `keys` has made. Another thread may be making it, so a copy of the index does not read it.
    struct whole_copy {
        whole_copy() = default;
        whole_copy(const whole_copy& /*other*/) noexcept {}
        // NOLINTNEXTLINE(bugprone-unhandled-self-assignment,cert-oop54-cpp): it copies nothing
        whole_copy& operator=(const whole_copy& /*other*/) noexcept {
            is_current = false;
            return *this;
        }
        ~whole_copy() = default;

        ranked_keys keys;
        bool is_current = false;
    };

    struct typed_entry {
        ranked_key place;
        value_kind kind = value_kind::null; // of the field's value; null if the rank is
    };

    [[nodiscard]] bool covers(std::string_view key) const;
    [[nodiscard]] std::optional<typed_entry> entry_of(const map_store& root,
                                                      std::string_view key) const;
    [[nodiscard]] typed_entry entry_in(const map_view& fields, child_key key) const;
    void tally(const std::optional<typed_entry>& one, bool is_added);
    void update(const std::optional<typed_entry>& now, std::string_view key);

    std::string prefix_;
    std::string field_;
    std::shared_ptr<const rules> ruled_by_;
    index_entries entries_;
    mutable whole_copy whole_;
    std::optional<std::string> next_; // the first key that `build` has not passed
    bool follows_ = false;            // the change in progress may change the field
    std::optional<typed_entry> before_;
    std::array<std::size_t, static_cast<std::size_t>(value_kind::object)> entries_by_kind_{};
};

// Of the finished indexes on that field that cover the prefix, the one with the fewest other keys. Null if
// there is none.
[[nodiscard]] const field_index* index_for(const std::vector<field_index>& all,
                                           std::string_view prefix, std::string_view field);

} // namespace weft
