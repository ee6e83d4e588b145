#pragma once
#include "replica/state/change_codec.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace weft {

// Operations that the state does not hold yet: those of the open change, and of some ended changes. Writes
// that need no read wait at most until somebody reads, and otherwise until the change ends or longer. Applied
// together, their waits for memory overlap (keyspace::series). An operation that was never applied needs no
// undo.
class pending_operations {
public:
    // Adds `op`, which was just added to `written`. If its argument is the last bytes of `written`, only the
    // argument's place is kept.
    void add(operation&& op, const run_encoder& written);

    [[nodiscard]] std::size_t size() const { return operations_.size(); }
    // Replaces operation::moment of the last operation.
    void set_moment(std::int64_t moment);
    // How many operations set a moment, and a time that none of these moments is before.
    [[nodiscard]] std::size_t moments() const { return moments_.size(); }
    [[nodiscard]] std::int64_t earliest_ms() const { return earliest_ms_; }
    // The newest moment that an operation sets for that key; 0 if none does.
    [[nodiscard]] std::int64_t moment_of(std::string_view key, const run_encoder& written) const;
    // Whether an operation before the last one is on that key.
    [[nodiscard]] bool had_key(std::string_view key, const run_encoder& written) const;
    // All pending operations. Their paths and arguments point into `written`, and are valid until it grows.
    [[nodiscard]] std::span<operation> read_from(const run_encoder& written);
    // The open change ends; its operations stay.
    void end_change(hlc stamp);
    void roll_back_change(); // forgets the operations of the open change
    struct ended_change {
        std::size_t end = 0; // of its operations, among all
        hlc stamp;
    };
    [[nodiscard]] std::span<const ended_change> ended() const { return ended_; }
    void clear(); // keeps its space for the next change

private:
    struct argument_place {
        std::size_t of = 0; // which operation
        value_kind kind{};
        run_encoder::name_place at;
    };

    struct key_place {
        std::size_t of = 0; // which operation
        run_encoder::name_place at;
    };

    std::vector<key_place> moments_;
    std::int64_t earliest_ms_ = never_ms;
    std::vector<operation> operations_; // their paths are set by read_from
    std::vector<argument_place> arguments_;
    std::vector<std::size_t> path_sizes_;
    std::vector<ended_change> ended_;
    std::vector<run_encoder::name_place> places_; // of the parts of all paths, one after the other
    std::vector<std::string_view> names_;
};

} // namespace weft
