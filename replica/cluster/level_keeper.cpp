#include "replica/cluster/level_keeper.hpp"

#include "replica/links/device_sessions.hpp"
#include "replica/state/area_level.hpp"

#include <algorithm>

namespace weft {

level_keeper::level_keeper(const engine_options& options, step_context& step, history& history,
                           local_changes& changes, sessions& sessions, session_teardown& teardown)
    : options_(options), step_(step), history_(history), changes_(changes), sessions_(sessions),
      teardown_(teardown) {}

// Files may have been given up while the level was held back, or by an earlier release.
void level_keeper::start(bool was_raised) {
    has_files_ = has_attachment_table(history_.objects());
    is_raised_ = was_raised;
}

void level_keeper::read_level() {
    if (std::exchange(is_raised_, weft::is_raised(history_.state())) != is_raised_)
        step_.store_identity();
}

void level_keeper::take(const std::shared_ptr<const level_blockers>& blockers) {
    blockers_ = blockers;
    writing_devices_.reset();
    changes_.allow_raising(blockers && !options_.is_device() && !options_.read_only &&
                           !blockers->hold_back(options_.area));
}

const std::vector<std::string>* level_keeper::writing_devices() {
    if (!blockers_ || blockers_->awaits_state) return nullptr;
    if (writing_devices_) return &*writing_devices_;
    writing_devices_.emplace();
    for (const level_blockers::device& one : blockers_->writers) {
        if (!options_.is_common() && one.grants.may_write(options_.area))
            writing_devices_->push_back(one.name);
    }
    return &*writing_devices_;
}

void level_keeper::raise_if_needed(const device_sessions* devices) {
    const bool may_serve_texts = devices != nullptr && history_.objects().has_had_texts();
    if (is_raised_ || !(has_files_ || may_serve_texts) || !changes_.may_raise_level()) return;
    // Opening a replica raises nothing. A link that has caught up shows that the directory is no old copy.
    const bool is_in_use =
        is_asked_ || (history_.last_operation().counter > 0 && !history_.wrote_only_before()) ||
        std::ranges::any_of(sessions_, [](const auto& e) { return e.second.caught_up; });
    const auto writes = [&](const auto& e) {
        return e.second.caught_up && e.second.device->settings.grants.may_write(options_.area);
    };
    const auto is_old = [](const auto& e) { return e.second.greeting.reads < format_level; };
    if (devices != nullptr && std::ranges::any_of(devices->table(), is_old)) return;
    if ((has_files_ && is_in_use) ||
        (may_serve_texts && std::ranges::any_of(devices->table(), writes)))
        (void)changes_.make(step_.wall_ms, [&] { return changes_.raise_level(); });
}

// The channel of a named area stays, so that both sides report it as blocked.
void level_keeper::stop_old_members() {
    std::vector<std::pair<session_id, error>> refused;
    for (auto& [id, s] : sessions_) {
        if (s.greeting.reads >= format_level) continue;
        const auto reads =
            check_reads_area(history_.objects(), options_.area, s.name, s.greeting.reads);
        if (reads) continue;
        if (options_.is_common()) {
            refused.emplace_back(id, reads.error());
        } else {
            s.greeting.is_too_old = true;
            sessions_.block(s, reads.error());
        }
    }
    for (const auto& [id, why] : refused) teardown_.drop(id, why, true);
}

} // namespace weft
