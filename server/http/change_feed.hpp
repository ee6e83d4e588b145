#pragma once
#include "replica/api/replica.hpp"

#include <boost/json/object.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Produces the output for one watcher of changes: a JSON line for each key that a change touched.
//
//   begins     now, with the state, or at a position
//   reads      first the state, or the changes that the log has since the position; then changes come as they
//              happen
//   positions  are sent to a watcher that chose where to begin. Each covers all that was sent before it
//   threads    one at a time
class change_feed {
public:
    // `from` as the watcher gave it: "now", "state" or a position; else invalid_argument.
    [[nodiscard]] static result<std::shared_ptr<change_feed>>
    open(replica& node, std::string prefix, std::optional<std::string_view> from);

    // While `reads_state` is true, `read_state` gives the lines of the next part of the state.
    [[nodiscard]] bool reads_state() const { return state_after_.has_value(); }
    [[nodiscard]] result<std::string> read_state();

    // Reads the next part of the missing changes from the log. `done` is called once: on the replica's loop,
    // or before this returns.
    void ask(std::function<void(result<missed_changes>)> done) const;
    // Takes the answer to `ask`, and returns the changes to send. If the log does not go back far enough,
    // `reads_state` becomes true. Once the changes are sent, call `passed`, which returns whether the watcher
    // has caught up.
    [[nodiscard]] result<std::vector<change_event>> take(result<missed_changes> answer);
    [[nodiscard]] bool passed();
    // Whether the newest part was empty: the missing changes are not in the log yet, and come soon.
    [[nodiscard]] bool waits() const { return waits_; }
    // To be called when the watcher begins to keep new changes: only changes before this moment are missing.
    void collects() { until_.reset(); }

    [[nodiscard]] bool knows(const change_event& what) const;
    // The lines of a change, from its object `at` on; advances `at`. Stops once there are
    // limits::watch_slice_bytes.
    [[nodiscard]] std::string lines(const change_event& what, std::size_t& at) const;
    // Whether the lines of a change may differ from those of other feeds, so that they cannot be shared.
    [[nodiscard]] bool has_own_lines(const change_event& what) const;
    void mark_sent(const change_event& what);

    // {"position":…}, if the watcher wants it.
    [[nodiscard]] std::string position_line() const;

private:
    change_feed(replica& node, std::string prefix, bool positions)
        : node_(node), prefix_(std::move(prefix)), positions_(positions) {}
    [[nodiscard]] std::string state_lines(const object_change& of, const change_event& what) const;
    [[nodiscard]] boost::json::object read_whole(const object_change& of) const;
    void note_read(const object_change& of) const;
    [[nodiscard]] bool was_read(const object_change& of) const;

    replica& node_;
    std::string prefix_;
    bool positions_;
    change_position position_;               // after all that was sent
    change_position next_;                   // after what is being sent
    std::optional<std::string> state_after_; // set while the state is read: the last key sent
    std::optional<version_vector> until_;    // the watcher has caught up once it has seen this
    bool waits_ = false;
    // A whole object is read when its line is made, so it may hold later changes, up to `read_upto_`. A delta
    // of such a change would count twice. These are the paths that were read.
    mutable std::set<std::vector<std::string>> read_ahead_;
    mutable version_vector read_upto_;
};

} // namespace weft
