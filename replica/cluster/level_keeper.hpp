#pragma once
#include "replica/cluster/level_blockers.hpp"
#include "replica/history/history.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/links/session_teardown.hpp"

#include <memory>

namespace weft {

class device_sessions;

// Decides when an area rises to `format_level`, and stops members that cannot read it. An area
// rises only once it needs the level, so that all others stay open to release 0.6.0:
//
//   formats   in the change that writes the first paired mark: see local_changes
//   devices   when the area has a text, and a device that may write it is linked. A device raises nothing
//   files     when the area has attachments whose archived copies may expire
class level_keeper {
public:
    level_keeper(const engine_options& options, step_context& step, history& history,
                 local_changes& changes, sessions& sessions, session_teardown& teardown);

    // After the replay. `was_raised` is what the identity says.
    void start(bool was_raised);
    // After reserved keys have changed.
    void read_level();
    [[nodiscard]] bool is_raised() const { return is_raised_; }
    // Null while they are not known.
    void follow(const std::shared_ptr<const level_blockers>& blockers) {
        if (blockers != blockers_) take(blockers);
    }
    [[nodiscard]] const std::shared_ptr<const level_blockers>& blockers() const {
        return blockers_;
    }
    // The devices that may write in this area; null while they are not known.
    [[nodiscard]] const std::vector<std::string>* writing_devices();
    // A caller collects attachments here.
    void note_collecting() { has_files_ = is_asked_ = true; }
    // `devices` is null until one has linked.
    void raise_if_needed(const device_sessions* devices);
    // Before anything is sent.
    void stop_old_members();

private:
    void take(const std::shared_ptr<const level_blockers>& blockers);

    const engine_options& options_;
    step_context& step_;
    history& history_;
    local_changes& changes_;
    sessions& sessions_;
    session_teardown& teardown_;

    std::shared_ptr<const level_blockers> blockers_;
    std::optional<std::vector<std::string>> writing_devices_; // by `blockers_`, once asked for
    bool is_raised_ = false;
    bool has_files_ = false;
    bool is_asked_ = false;
};

} // namespace weft
