#include "replica/runtime/audit_writer.hpp"

#include "base/limits.hpp"

#include <iterator>
#include <string>
#include <utility>

namespace weft {

void audit_writer::add(std::vector<audit_entry> entries) {
    waiting_.insert(waiting_.end(), std::make_move_iterator(entries.begin()),
                    std::make_move_iterator(entries.end()));
}

void audit_writer::write() {
    if (waiting_.empty()) return;
    auto done = parts_.audits->append(waiting_);
    if (done) {
        failure_reported_ = false;
        return;
    }
    if (!std::exchange(failure_reported_, true)) {
        parts_.environment.events.on(
            {severity::warning, "audit.not_written",
             "decisions about conflicts wait in memory for the audit trail: " +
                 to_string(done.error())});
    }
    if (waiting_.size() > limits::audit_waiting_max) {
        std::size_t lost = waiting_.size() - limits::audit_waiting_max;
        waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(lost));
        parts_.environment.events.on(
            {severity::error, "audit.lost",
             std::to_string(lost) + " decisions could not be written to the audit trail"});
    }
}

} // namespace weft
