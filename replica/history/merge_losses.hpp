#pragma once
#include "crdt/sequence/object_name.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/dropped_writes.hpp"
#include "replica/step/step_context.hpp"

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// Tells people what concurrent changes of a record have lost without a conflict: the edit of a removed
// element or of an emptied optional struct, the other fields of a nested map that was removed and edited, and
// a file in an overwritten array.
class merge_losses {
public:
    merge_losses(const conflict_index& rules, step_context& step) : rules_(rules), step_(step) {}

    // Whether `note` has to see this operation.
    [[nodiscard]] static bool concerns(const operation& op, const contested& where) {
        return op.path.size() > 2 || where.object || op.what == action::remove ||
               (op.path.size() == 2 && is_object_name(op.path[1])) ||
               (op.what == action::erase && op.type.kind == type_kind::list);
    }
    // Any replica has removed the nested map at `path`.
    void note_removal(std::span<const std::string_view> path, dot at);
    // An operation was applied whose writer had not seen all that is here.
    void note(const keyspace& state, const operation& op, const contested& where,
              const operation_seen& seen);
    // A document was edited after it had moved to another area. `writer` is empty if that is not known.
    void note_edit_after_move(std::string_view key, const std::string& writer,
                              bool removes = false);
    // Ends the change that began with `first`. Gives the writes into elements that are removed.
    [[nodiscard]] std::vector<dropped_write> end_change(const keyspace& state, dot first);
    // The same for a state that was joined with this one, and has changed these keys.
    [[nodiscard]] std::vector<dropped_write> after_join(const keyspace& old, const keyspace& state,
                                                        std::span<const std::string> keys,
                                                        const version_vector& ours,
                                                        const version_vector& theirs);
    // Whether after_join would give or report anything for that key.
    [[nodiscard]] bool would_report(const keyspace& old, const keyspace& state,
                                    const std::string& key, const version_vector& ours,
                                    const version_vector& theirs);

    // The withdrawn maps in which concurrent edits were found since the last call.
    [[nodiscard]] std::set<std::vector<std::string>> take_fragments() {
        return std::exchange(fragments_, {});
    }

    // Reports what is new, but not more often than every few seconds, unless it is the last chance.
    void report(const std::string& area, bool is_last = false);
    [[nodiscard]] instant due() const { return unreported_.empty() ? instant::never() : next_; }

    // A checkpoint keeps what a replay of the log before it would have noted.
    void save(byte_writer& out) const;
    void load(byte_reader& in);

private:
    using place = std::vector<std::string>;
    enum class cause : std::uint8_t { removed, written, written_after_removal };
    struct search {
        const keyspace& state;
        std::function<bool(dot)> is_meant;
        std::vector<dropped_write>& found;
        bool checks_arrays = false;
    };
    struct loss {
        const char* event;
        std::string key;
        std::string text;
    };

    void note_erased(const keyspace& state, const operation& op, replica_id by);
    void search_name(const search& in, place& path);
    void search_object(const search& in, place& path, type_id type, const object& there);
    void search_fragments(const search& in, place& path, const object* old, const object& map,
                          const version_vector& theirs);
    [[nodiscard]] std::optional<dot> removal_of(std::span<const std::string_view> path) const;
    void check_array(std::span<const std::string_view> path, const object* there);
    void check_fragment(const search& in, place& path);
    [[nodiscard]] std::string writers_of(std::span<const dropped_write> writes) const;
    void add(const char* event, std::string_view key, std::string text);
    void check_invariants() const;

    const conflict_index& rules_;
    step_context& step_;
    std::map<place, cause> touched_; // by the change under way
    // The last removals of nested maps, by a hash of the path. A full generation replaces the older one.
    std::array<std::map<std::size_t, dot>, 2> removals_;
    std::set<place> fragments_;
    std::vector<loss> unreported_;
    std::size_t left_out_ = 0;
    instant next_;
};

} // namespace weft
