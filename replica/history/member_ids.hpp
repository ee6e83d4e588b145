#pragma once
#include "replica/history/history.hpp"
#include "replica/state/catalogue.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

// Which replica id a member has now, as far as a history tells. Each id names its predecessor in its first
// change. But an empty directory begins a second chain under the same name, and a member may not have written
// at all. Such a member announces its id under `member_ids_key`.
namespace weft {

// Nothing if the member has announced no id, or several at once.
[[nodiscard]] std::optional<replica_id> announced_id(const history& all, std::string_view member);
[[nodiscard]] catalogue_write announcement_of(const std::string& member);
// The ends of the member's chains of ids. After an announcement, only those that follow from that id.
[[nodiscard]] std::set<replica_id> newest_ids(const history& all, std::string_view member);

} // namespace weft
