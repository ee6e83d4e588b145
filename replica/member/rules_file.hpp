#pragma once
#include "base/env.hpp"
#include "replica/state/stored_rules.hpp"

#include <memory>

namespace weft {

class driver;

// The stored rules that were last in force. A start needs them before it has a state, and a device has them
// nowhere else. At a member the state corrects them.
struct kept_rules {
    stored_rules set;
    std::uint64_t restored_ms = 0; // as in rule_keeper::hear
    former_options former = {};

    bool operator==(const kept_rules&) const = default;
};
// Empty if the directory has none. Damage is reported, and counts as none.
[[nodiscard]] kept_rules read_kept_rules(env& environment);

// Keeps the file `rules.weft` up to date. A write that fails, as on a full disk, is repeated.
class rules_file {
public:
    explicit rules_file(driver& common) : common_(common) {}

    // Call on the loop when the rules in force may have changed.
    void store();

private:
    driver& common_;
    std::unique_ptr<timer> again_;
};

} // namespace weft
