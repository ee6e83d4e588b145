#pragma once
#include "replica/runtime/driver_parts.hpp"
#include "replica/step/effect.hpp"

#include <vector>

namespace weft {

// Owns the decisions about conflicts that are not in the audit trail yet. If the trail cannot be written,
// everything else goes on, and a bounded number of decisions waits in memory. Loop thread only.
class audit_writer {
public:
    explicit audit_writer(const driver_parts& parts) : parts_(parts) {}

    void add(std::vector<audit_entry> entries);
    // Appends all that waits to the trail. After a failure, call it again with the next decision or run.
    void write();
    [[nodiscard]] bool has_waiting() const { return !waiting_.empty(); }

private:
    const driver_parts& parts_;
    std::vector<audit_entry> waiting_;
    bool failure_reported_ = false;
};

} // namespace weft
