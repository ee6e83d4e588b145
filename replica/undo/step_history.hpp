#pragma once
#include "crdt/sequence/successor_table.hpp"
#include "replica/undo/recorded_step.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// The steps of one undo_stack, within its limits, and the successors that they need. It knows no replica.
class step_history {
public:
    step_history(std::size_t steps_max, std::size_t bytes_max)
        : steps_max_(steps_max), bytes_max_(bytes_max) {}

    // The step that an undo or a redo takes next; null if there is none.
    [[nodiscard]] const recorded_step* next(bool is_redo) const;
    // What the newest step would cost with `more`, if that is going to join it. Else the cost of `more`.
    [[nodiscard]] step_cost cost_with(const recorded_step& more) const;
    // After a transaction of the user.
    void add(std::string_view label, recorded_step&& step);
    // After `next(is_redo)` was taken back by the transaction `inverse`.
    void turn(bool is_redo, recorded_step&& inverse);
    // After an undo or redo that was rolled back. Its items were never written.
    void drop_new_successors();
    void clear();

    void begin_group(std::string_view label);
    void end_group();

    // Lets `use` read and extend the successors of one text or list.
    result<void> with_successors(const std::vector<std::string>& path, type_id type,
                                 const std::function<result<void>(successor_table&)>& use);
    // Null if that text or list has none.
    [[nodiscard]] const successor_table* successors_of(const std::vector<std::string>& path,
                                                       type_id type) const;
    // Whether the path of any part has that name of an object in a list. O(all parts).
    [[nodiscard]] bool names_object(std::string_view name) const;

    [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
    // Whether a step that can be redone has such a part.
    [[nodiscard]] bool has_undone(const std::function<bool(const step_part&)>& is_wanted) const;
    [[nodiscard]] std::size_t memory_bytes() const;
    void check_invariants() const;

private:
    using table_map = std::map<std::pair<std::vector<std::string>, type_id>, successor_table>;
    // One entry of a table. Only the steps with a lesser serial can name the items that it replaces.
    struct successor_note {
        std::uint64_t serial = 0;
        table_map::iterator in;
    };
    struct group {
        std::string label;
        std::size_t depth = 1;
        bool has_step = false; // the newest one
        // The writes of registers at the end of that step, which a later write may replace.
        std::map<std::pair<std::vector<std::string>, type_id>, std::size_t> last_writes = {};
    };

    [[nodiscard]] std::optional<std::size_t> replaced_by(const step_part& part) const;
    [[nodiscard]] bool only_replaces(const recorded_step& more) const;
    void join_group(recorded_step&& more);
    void push(std::deque<recorded_step>& onto, recorded_step&& step);
    void drop_oldest(std::deque<recorded_step>& of);
    void keep_limits();

    std::size_t steps_max_;
    std::size_t bytes_max_;
    std::deque<recorded_step> done_; // the newest last
    std::deque<recorded_step> undone_;
    std::size_t step_bytes_ = 0;
    std::uint64_t next_serial_ = 1;
    std::optional<group> group_;
    table_map tables_;
    std::deque<successor_note> successors_; // the oldest first
};

} // namespace weft
