#pragma once
#include "replica/state/catalogue.hpp"
#include "replica/state/keyspace.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// A restored state may lack revocations. So a restore leaves a *pause*, and members serve no device until an
// operator ends it. docs/internals/formats.md, "Devices".
namespace weft {

// A restore writes the pause into this file. The member's first start moves it into the common area.
inline constexpr std::string_view device_pause_file = "pause.weft";

// `untouched` names the members that were not restored, each with a replica id that it had. While such a
// member has that id's directory, its state does not come from the restore, and the pause is not for it.
[[nodiscard]] std::string text_of_pause(std::uint64_t number,
                                        const std::map<std::string, replica_id>& untouched);
// Whether the pause names that member. `had` says whether a replica id is, or was, that of its directory.
[[nodiscard]] bool is_untouched(std::string_view pause, std::string_view member,
                                const std::function<bool(replica_id)>& had);
// Whether some pause of devices holds at that member.
[[nodiscard]] bool are_devices_paused(const keyspace& state, std::string_view member,
                                      const std::function<bool(replica_id)>& had);

// The registers of that map below `access_key`, by their names.
[[nodiscard]] std::map<std::string, std::string> access_texts_in(const keyspace& state,
                                                                 std::string_view field);

// When a restored member last started; 0 for never. It outlives the pause, for devices that were offline.
[[nodiscard]] std::uint64_t last_restore_ms(const keyspace& state);

// These are written below `access_key`. `field` is the map of the pauses of devices, or of tokens.
[[nodiscard]] catalogue_write write_of_restore(std::uint64_t wall_ms);
[[nodiscard]] catalogue_write write_of_pause(std::string_view field, std::string_view text);
[[nodiscard]] std::vector<catalogue_write> writes_of_resume(const keyspace& state,
                                                            std::string_view field);

} // namespace weft
