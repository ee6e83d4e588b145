#pragma once
#include "replica/api/replica.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Moves objects from one area into another: to reassign a record, or to divide data into areas.
namespace weft {

// What move_to_area moves, and where to.
struct area_move {
    std::string prefix = {};   // keys with this prefix move; empty: all keys
    std::string to;            // the area that gets them; empty for the common one
    bool strip_prefix = false; // the keys lose `prefix`; by default they stay as they are
    bool dry_run = false;      // the change is made and rolled back
    std::string after = {};    // `next` of the batch before
    std::size_t keys_max = 1'000;
    std::optional<std::string> key = {}; // only this key moves; it must begin with `prefix`
    // Keys move although a device may have edits that cannot stay readable. Those go to the audit trail.
    bool force = false;
    // Every key stays while a holder or a device may have edits that are not here. `force` skips the devices.
    bool if_synced = false;
};

// A key that stays where it was, whole.
struct unmoved_key {
    std::string key;
    error why;
};

// What one call of move_to_area did.
struct moved_batch {
    std::uint64_t keys = 0;  // the keys that moved, or would in a dry run
    std::uint64_t bytes = 0; // of their names and values, roughly
    std::vector<unmoved_key> left;
    std::optional<commit> change;    // nothing if no key moved, and in a dry run
    std::optional<std::string> next; // `after` of the next batch; nothing after the last one
};

// Moves the next batch of keys out of the area `from`: at most `keys_max`, fewer if they are large. A batch
// is one change in both areas. So each key is in exactly one of the areas, also after a crash. An interrupted
// move can be started again.
//
// Each object is written anew, with its type and the value that readers see here. Two such copies in one
// area count once. If another replica writes to a key meanwhile, that write stays in `from`. The files that a
// key names are copied, and the call blocks for that.
//
//   for (weft::area_move what{.prefix = "site:42:", .to = "site:42"};;) {
//       auto batch = weft::move_to_area(r, what);
//       if (!batch || !batch->next) break;
//       what.after = *batch->next;
//   }
//
//   left     bounded counters, which are never removed; keys that the other area has; keys with a conflict
//            that waits for a person, or with several values in a register; keys larger than one change;
//            keys whose files are not here; keys with an expiry or with objects in a list, while a holder
//            or a device may have edits that are not here
//   errors   not_held, not_here_yet: of either area. not_found: of `key`. Else as `transact`
[[nodiscard]] result<moved_batch> move_to_area(replica& from, const area_move& what);

} // namespace weft
