#pragma once
#include "find/query.hpp"
#include "replica/state/index_cursor.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The place behind the entries of a range whose keys are below `keys_end`. Nothing if the range has no end.
[[nodiscard]] std::optional<rank_probe> end_place(const rank_range& of, std::string_view keys_end);

// The entries of one index whose objects can meet a query's conditions on its field.
//
// An entry is *sure* if its rank is what the member reads. An object with any other entry has to be read: its
// rank is unknown, it lacks the field, its value is of another kind, or the member rounds it.
class index_ranges {
public:
    // One for each member with conditions that an index of the state serves. They borrow both arguments.
    [[nodiscard]] static std::vector<index_ranges> all_for(const object_query& asked,
                                                           const keyspace& state);

    [[nodiscard]] const field_index& index() const { return *index_; }
    // From the least to the greatest rank that a readable member with a field can have.
    [[nodiscard]] rank_range hull() const;
    // Whether objects without the field can pass.
    [[nodiscard]] bool has_null_rank() const { return has_null_rank_; }
    // Reading more objects than this one by one costs more than a scan.
    [[nodiscard]] std::size_t steps_max() const { return (index_->entries().size() / 8) + 64; }

    // The keys of the entries, in order. Nothing if that takes more than so many steps.
    [[nodiscard]] std::optional<std::vector<std::string>> keys(std::size_t steps) const {
        return keys(steps, true);
    }
    // The same without the sure entries.
    [[nodiscard]] std::optional<std::vector<std::string>> unsure_keys() const {
        return keys(steps_max(), false);
    }
    // Whether no key of another collection lies between the sure entries. The next two need that.
    [[nodiscard]] bool are_sure_entries_dense() const;
    // Both read no object, and leave expired ones out.
    void for_each_sure_key(const std::function<void(std::string_view key)>& visit) const;
    [[nodiscard]] std::size_t count_sure_keys() const;

private:
    struct span {
        rank_range ranks;
        bool is_of_member = false; // of the kind that the member reads
        bool is_sure = false;
    };

    index_ranges(const field_index& index, const member_ranges& wanted, std::string_view prefix,
                 const keyspace& state);
    [[nodiscard]] std::optional<std::vector<std::string>> keys(std::size_t steps,
                                                               bool with_sure) const;
    [[nodiscard]] std::vector<rank_range> sure_ranges() const;
    // Gives false at once if `visit` does.
    bool walk(index_cursor& at, const rank_range& ranks,
              const std::function<bool(std::string_view key)>& visit) const;

    const field_index* index_;
    const keyspace* state_;
    const rank_range* readable_;
    std::string_view prefix_;
    std::string keys_end_;
    std::vector<span> spans_; // in order
    bool has_null_rank_ = false;
};

} // namespace weft
