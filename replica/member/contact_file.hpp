#pragma once
#include "base/env.hpp"
#include "replica/links/peers.hpp"

#include <memory>

namespace weft {

class driver;

// Keeps across restarts when each member was last heard, and what it had then. So the status can tell how far
// a member is behind that has not linked since the start. The file is not synced: its loss costs only that
// knowledge. Loop thread only.
class contact_file {
public:
    explicit contact_file(driver& member) : member_(member) {}

    // Reads the file, gives its contacts to the core, and then writes it from time to time.
    void start();
    // For a clean close, while the links are still open.
    void save();
    void stop() { timer_.reset(); }

private:
    void poll();
    [[nodiscard]] last_contacts contacts_now() const;
    void write(last_contacts all);

    driver& member_;
    std::unique_ptr<timer> timer_;
    last_contacts saved_;
};

} // namespace weft
