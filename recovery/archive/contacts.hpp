#pragma once
#include "base/env.hpp"
#include "recovery/stores/object_store.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

// Partial members archive no marks. What one wrote while it was away is placed in time by its stamps, and its
// clock may have been wrong. So full members note when each was linked, and what its clock said then.
namespace weft {

class engine_port;

// A time in which a partial member was linked, and had caught up. By the full member's clock.
struct contact {
    std::string member;
    std::uint64_t from_ms = 0;
    std::uint64_t until_ms = 0;
    std::uint64_t behind_ms = 0; // its clock; 0 if that was right or ahead
    bool lasts = false;          // it went on when this was noted

    // Compares all fields.
    bool operator==(const contact&) const = default;
};
// The bytes of a list of contacts, for a file or an object.
[[nodiscard]] bytes encode(const std::vector<contact>& all);
// Reads what `encode` wrote.
[[nodiscard]] result<std::vector<contact>> decode_contacts(byte_view content);

// So long a change may be on its way, and so much clocks may differ unnoticed.
inline constexpr std::uint64_t contact_slack_ms = 2'000;

// How far the stamps are believed of changes that no full member had at some time.
struct stamp_trust {
    std::uint64_t behind_ms = 0; // is added to each stamp
    // A change that seems older than this would have come earlier, so its stamp is wrong.
    std::uint64_t earliest_ms = 0;
    bool was_linked = false;         // at that time. Then what it had written came at once
    std::uint64_t last = UINT64_MAX; // no later operation belongs to that time
};
// How far the stamps of that member are believed at `wall_ms`, by these contacts. Those of a device never
// are.
[[nodiscard]] stamp_trust trust_in(std::span<const contact> all, const std::string& member,
                                   std::uint64_t wall_ms);

// Notes the contacts of a full member in its directory, for as long as it runs. On the loop.
void watch_contacts(const std::shared_ptr<engine_port>& member);
// What was noted there, oldest first. A file that is missing or damaged gives none.
[[nodiscard]] std::vector<contact> noted_contacts(disk& files);

// The prefix of the objects that hold contacts.
inline constexpr std::string_view contacts_prefix = "contacts/";

// Copies the contacts of one member to its archive. Calls block, as the store's do.
class contact_shipper {
public:
    // Does nothing unless a contact has begun or ended since the last call.
    [[nodiscard]] result<void> ship(object_store& whole, const std::string& member,
                                    const std::vector<contact>& all, std::uint64_t now_ms);

private:
    std::vector<contact> shipped_;
    std::string name_; // of the object that has them
};
// The contacts of all members. One that lasts ends at its member's time in `archived_until`.
[[nodiscard]] result<std::vector<contact>>
archived_contacts(object_store& whole, const std::map<std::string, std::uint64_t>& archived_until);

} // namespace weft
