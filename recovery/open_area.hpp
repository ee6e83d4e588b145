#pragma once
#include "recovery/open_replica.hpp"
#include "replica/member/rules_file.hpp"

#include <memory>

// How the engines of a member's areas are opened. Each opens as a replica does, in its directory of the
// volume.
namespace weft {

// An area's log is dropped by segments, and a member has many areas.
inline constexpr std::uint64_t area_segment_bytes = 128U << 10U;

class area_set;
class driver;
class local_member;

// What an engine gets beside its options.
struct engine_place {
    // Of another area than the common one, as in driver_parts and area_opening.
    std::shared_ptr<void> environment_owner = {};
    std::shared_ptr<area_set> all = {};
    bool expects_state = false;
    bool copied = false;
    bool cut = false;
    // Of the common area: the rules of the application, and those that the directory has kept.
    rules given_rules = {};
    kept_rules kept = {};
};

// Replays the directory of one area, the common one too, and starts its driver. In open_replica.cpp.
[[nodiscard]] result<std::shared_ptr<driver>> open_engine(replica_home home, engine_options options,
                                                          engine_place place);

// invalid_argument if `hold` names no areas, or does not fit the other options.
[[nodiscard]] result<void> check_hold(const engine_options& options);

// Opens the volume of a member, and makes the owner of its parts. The directory remembers that its member is
// partial, so `options.hold` may change: afterwards it is empty only for a full member. `common` and `copied`
// are as in volume_options.
//
//   invalid_argument   `hold` names areas, and this is a full member that has some
[[nodiscard]] result<std::shared_ptr<local_member>> open_member(const replica_home& home,
                                                                engine_options& options,
                                                                const version_vector& common,
                                                                bool copied);

// Has the store remember that its member is partial.
class area_store;
[[nodiscard]] result<void> note_partial(area_store& store);

} // namespace weft
