#pragma once
#include "replica/state/stored_rules.hpp"
#include "replica/types/devices.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

class core;
struct hello_message;

// Knows which devices had other conflict rules than this member when they last linked. A device is mostly
// offline, so it counts until it links with the same rules, or is revoked.
class device_rules {
public:
    // A device was let in. Warns of its rules, and of a region that gives it a priority. This call and the
    // next take the locked core of the common area.
    void hear(core& common, const hello_message& hello, const std::string& token_hash);
    // Follows the member's rules, and with `rereads` its list of devices.
    void follow(core& common, bool rereads);

    [[nodiscard]] std::uint64_t own_version() const { return own_version_; }
    [[nodiscard]] std::uint64_t own_revision() const { return own_.revision; }
    // What a device with that Hello has to be told; nothing if it has the stored rules, or cannot take them.
    [[nodiscard]] std::optional<stored_rules> lacked_by(const hello_message& hello) const;
    [[nodiscard]] bool differs(const std::string& name) const { return others_.contains(name); }
    [[nodiscard]] devices_with_other_rules totals() const;
    void check_invariants() const;

private:
    struct heard {
        std::uint64_t version = 0;
        std::string token_hash;
    };

    std::uint64_t own_version_ = 0;
    stored_rules own_;
    std::map<std::string, heard> by_name_; // of the device's replica
    std::set<std::string> others_;         // those whose version is not own_version_
};

} // namespace weft
