#pragma once
#include "replica/api/replica.hpp"
#include "replica/undo/undo_report.hpp" // IWYU pragma: export

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

namespace weft {

class step_history;

// How much an undo_stack keeps. Beyond either limit, its oldest steps drop out.
struct undo_limits {
    std::size_t steps_max = 1'000;
    std::size_t bytes_max = 64U << 20U; // of memory, about
};

// How undo_stack::undo and undo_stack::redo treat what others have changed.
struct undo_options {
    bool whole = false; // if any part would stay, fail with `outdated`, and write nothing
};

// While it lives, the transactions of its stack are one step. Made by undo_stack::group.
class [[nodiscard]] undo_group {
public:
    undo_group(undo_group&& other) noexcept = default;
    undo_group& operator=(undo_group&& other) noexcept;
    undo_group(const undo_group&) = delete;
    undo_group& operator=(const undo_group&) = delete;
    ~undo_group() { end(); }

    // Ends the group before it is destroyed. A second call does nothing.
    void end();

private:
    friend class undo_stack;
    explicit undo_group(std::weak_ptr<step_history> of) : of_(std::move(of)) {}

    std::weak_ptr<step_history> of_;
};

// Undo and redo for the transactions that are made through it, in one area: docs/history.md. An undo is a new
// change. It leaves what somebody else has written since, and reports that.
//
//   weft::undo_stack edits(r.area("plant"));
//   edits.transact("Rename", [](weft::transaction& t) { t.map("part:7").put("name", "Arm"); });
//   edits.undo();
//
//   lifetime  the steps live in memory. The stack keeps its area open, and must not outlive its replica.
//             It drops its steps after a reset, and after the removal of its area
//   threads   one thread at a time
//   errors    as of replica::transact. After an error the stack is as it was, unless the change was made and
//             only its acknowledgement has timed out
class undo_stack {
public:
    explicit undo_stack(const replica& area, undo_limits limits = {});
    undo_stack(undo_stack&& other) noexcept;
    undo_stack& operator=(undo_stack&& other) noexcept;
    undo_stack(const undo_stack&) = delete;
    undo_stack& operator=(const undo_stack&) = delete;
    ~undo_stack();

    // As replica::transact, and records the change as a step with that label. What was undone can no longer
    // be redone then. A transaction that changes nothing is no step.
    //
    //   wrong_type   it writes a bounded counter or a grow-only type, resolves a conflict, or purges a node
    //   outdated     it would replace or remove concurrent values that wait for a person
    //   over_limit   its undo or its redo would not fit one change, or undo_limits::bytes_max
    template <class Change>
    result<commit> transact(std::string_view label, Change change) {
        static_assert(std::is_invocable_v<Change&, transaction&>,
                      "transact takes a function of the transaction: "
                      "edits.transact(\"Label\", [&](weft::transaction& t) { ... })");
        return record(label, [&](transaction& t) -> result<void> {
            if constexpr (std::is_void_v<decltype(change(t))>) {
                change(t);
                return {};
            } else {
                return change(t);
            }
        });
    }
    // Makes the next transactions one step with this label, such as all moves of one drag. A group inside
    // another one belongs to the outer one.
    undo_group group(std::string_view label);

    // Takes back the newest step. If there is none, it writes nothing, and the report has no label. While a
    // revert of its counters or texts is under way, it fails with `locked`, and the step stays.
    result<undo_report> undo(undo_options options = {});
    // Takes back the newest undo, by the same rules.
    result<undo_report> redo(undo_options options = {});
    // The label of the step that `undo` would take; nothing if there is none.
    [[nodiscard]] std::optional<std::string> undo_label() const;
    // The same for `redo`.
    [[nodiscard]] std::optional<std::string> redo_label() const;
    // Forgets all steps.
    void clear();

    // As sequence_handle::index. An anchor in deleted text is found again once this stack has restored it.
    [[nodiscard]] result<std::size_t> index(const sequence_handle& in, text_anchor anchor) const;
    // The same for a text or list whose type is known only at run time.
    [[nodiscard]] result<std::size_t> index(const untyped_handle& in, text_anchor anchor) const;
    // About the memory that the steps take.
    [[nodiscard]] std::size_t memory_bytes() const;
    // For tests.
    void check_invariants() const;

private:
    struct state;
    result<commit> record(std::string_view label,
                          const std::function<result<void>(transaction&)>& change);
    result<undo_report> take_back(bool is_redo, undo_options options);

    std::unique_ptr<state> state_;
};

} // namespace weft
