#pragma once
#include "replica/api/transaction.hpp"
#include "replica/undo/recorded_step.hpp"

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weft {

// Turns the writes of one transaction into the parts of a step. It reads the target of each operation before
// the operation is applied.
class step_recorder final : public write_observer {
public:
    // `committed` gets the step once the change has ended, under the replica's lock.
    explicit step_recorder(std::function<void(recorded_step&&)> committed)
        : committed_(std::move(committed)) {}

    // Before the first write. `stack` tells the steps of one stack from those of others.
    void begin(core& of, const void* stack) {
        core_ = &of;
        stack_ = stack;
    }
    // As known_children, for the object at `path`.
    [[nodiscard]] result<std::vector<std::string>>
    children_of(std::span<const std::string_view> path, type_id type) const;
    [[nodiscard]] const recorded_step& so_far() const { return step_; }
    // The object at `path` is about to be written anew. Its writes become one part.
    void note_creation(const state_view& now, std::span<const std::string_view> path, type_id type);
    // Whether the object that a removal has taken stays away, so that older steps have lost it.
    void note_outcome(const step_part& removal, bool stays_removed);
    // Removes the object at `path`, which an undo has just emptied. A redo needs no part for that.
    [[nodiscard]] result<void> tidy_away(store_access& through,
                                         std::span<const std::string_view> path, type_id type);
    // After the last write.
    const recorded_step& finish(core& of);

    result<void> write(core& into, operation&& op) override;
    void on_move(core& in, std::string_view key, node_move&& move) override;
    void on_commit() override { committed_(std::move(step_)); }

private:
    using path_view = std::span<const std::string_view>;
    // Compares owned and borrowed paths.
    struct path_less {
        using is_transparent = void;
        bool operator()(const auto& one, const auto& other) const {
            return std::ranges::lexicographical_compare(one, other, std::less<std::string_view>());
        }
    };

    [[nodiscard]] bool is_inside_creation(const operation& op) const;
    [[nodiscard]] bool begin_record(const state_view& now, path_view path, type_id type);
    void begin_creation(const state_view& now, path_view path, type_id type);
    void finish_creations(const state_view& now, path_view below);
    void finish_format(const state_view& now);

    [[nodiscard]] bool is_new_key(const state_view& now, path_view key) const;
    [[nodiscard]] result<void> write_object(core& into, operation&& op);
    [[nodiscard]] result<void> write_value(core& into, operation&& op);
    [[nodiscard]] result<void> write_number(core& into, operation&& op);
    [[nodiscard]] result<void> write_items(core& into, operation&& op);
    [[nodiscard]] result<void> write_removal(core& into, operation&& op);
    void note_last_moments();
    void watch_new_parts();
    [[nodiscard]] watched_objects& watched() const;
    [[nodiscard]] result<void> write_with_moment(core& into, operation&& op);

    std::function<void(recorded_step&&)> committed_;
    core* core_ = nullptr;
    const void* stack_ = nullptr;
    recorded_step step_;
    // The parts that are object_creations, and have no hash yet.
    std::multimap<std::vector<std::string>, std::size_t, path_less> open_creations_;
    bool is_format_open_ = false; // the last part is one
    key_life life_;               // of the key that is written, before the operation
};

} // namespace weft
