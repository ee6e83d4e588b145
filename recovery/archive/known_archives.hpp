#pragma once
#include "base/env.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace weft {

struct backup_record;
class engine_port;
class keyspace;
class locked_state;

// A replica's directory keeps the ids of the archives that the replica used, by their places. If such an
// archive is not there any more, its disk may not be mounted: then nothing new begins in its place by itself.

inline constexpr std::string_view known_archives_file = "archives.weft";

// The id of the archive at `place`; 0 if there is none, or if the file is damaged.
[[nodiscard]] std::uint64_t known_archive(disk& files, const std::string& place);
// Durable when it returns. Of many places the ones that were used last are kept.
[[nodiscard]] result<void> keep_known_archive(disk& files, const std::string& place,
                                              std::uint64_t id);

// The directory also keeps backup_record::newest_ms; 0 if it has none.
[[nodiscard]] std::uint64_t known_backup_ms(disk& files);
// And it keeps since when no start has reached the archive; 0 if the last one has.
[[nodiscard]] std::uint64_t known_unreached_ms(disk& files);
void keep_unreached_ms(disk& files, std::uint64_t wall_ms);
// Shows the record in the member's status, and keeps that time.
void keep_backups(engine_port& member, backup_record record);

// A new member's directory knows no archive. So the common area keeps the id, too, for each place to which
// members archive or back up regularly. 0 if it has none for `place`.
[[nodiscard]] std::uint64_t cluster_archive(const keyspace& common, const std::string& place);
// `archives`: this member archives continuously, there or elsewhere.
[[nodiscard]] result<void> keep_cluster_archive(locked_state& common, const std::string& place,
                                                std::uint64_t id, bool archives);

} // namespace weft
