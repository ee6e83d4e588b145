#pragma once
#include "replica/state/device_text.hpp"
#include "replica/types/options.hpp"

#include <optional>
#include <string>

// The rules by which C++, C, Python and the program open a directory. Nothing here writes.
namespace weft {

// Reads the files of `dir_key` and `invitation`, and fills in an empty `name` and `cluster`. A device's name
// stays empty, because its invitation has it. A second call changes nothing.
[[nodiscard]] result<replica_options> completed_options(const std::string& directory,
                                                        replica_options options);

// invalid_argument if other machines reach a listener without TLS, and `insecure_listen` is not set.
[[nodiscard]] result<void> check_listeners(const replica_options& options);

// The invitation with the text `given`, or else the directory's. Nothing for a member.
[[nodiscard]] result<std::optional<invitation>>
find_invitation(const std::string& directory, const encryption_key& key, const std::string& given);

// Made of the host's name and the directory's.
[[nodiscard]] std::string default_member_name(const std::string& dir);

} // namespace weft
