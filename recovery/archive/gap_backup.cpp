#include "recovery/archive/gap_backup.hpp"

#include "recovery/archive/backup.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t gap_delay_intervals = 3; // for each member before this one

} // namespace

void gap_backup::on_gap() {
    auto engine = engine_.lock();
    if (in_progress_) return;
    const archive_options& archive = engine->options().archive;
    auto others = engine->other_full_members();
    auto before_us =
        std::lower_bound(others.begin(), others.end(), engine->options().name) - others.begin();
    if (!gap_since_) gap_since_ = engine->now();
    if (engine->now() < gap_since_->after_ms(before_us * gap_delay_intervals * archive.interval_ms))
        return rescan_archive();
    in_progress_ = true;
    if (!lease_) lease_ = std::make_shared<backup_lease>(engine, archive.url, archive.store);
    if (lease_->is_here()) return back_up(engine);
    lease_->ask([weak = weak_from_this()](const result<bool>& has_lease) {
        auto self = weak.lock();
        if (!self) return;
        self->in_progress_ = false;
        if (has_lease) {
            self->lease_failure_reported_ = false;
        } else if (!std::exchange(self->lease_failure_reported_, true)) {
            self->report_failure(has_lease.error());
        }
        self->rescan_archive(); // another member may just have closed the gap
    });
}

void gap_backup::on_no_gap() {
    if (lease_) lease_->end();
}

void gap_backup::back_up(const std::shared_ptr<engine_port>& engine) {
    const archive_options& archive = engine->options().archive;
    engine->environment().events.on(
        {severity::info, "archive.gap",
         place_ + ": it lacks runs that no log has any more, so a full backup is made"});
    begin_backup(engine, archive.url, {.kind = backup_kind::full, .store = archive.store},
                 [weak = weak_from_this()](const result<backup_status>& made) {
                     auto self = weak.lock();
                     if (!self) return;
                     self->in_progress_ = false;
                     self->gap_since_.reset();
                     self->rescan_archive();
                     if (made) return self->lease_->end();
                     if (made.error().code == errc::locked) return; // one is being made here
                     self->lease_->give_up();
                     self->report_failure(made.error());
                 });
}

void gap_backup::rescan_archive() {
    if (auto runs = runs_.lock()) runs->rescan_archive();
}

void gap_backup::report_failure(const error& why) {
    if (auto engine = engine_.lock())
        engine->environment().events.on({severity::warning, "archive.gap_stays", to_string(why)});
}

} // namespace weft
