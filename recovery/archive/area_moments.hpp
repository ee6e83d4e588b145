#pragma once
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/rebuild.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// Finds one moment of a cluster in the repositories of its areas. An idle area archives no marks, so the
// marks of the common area say which times can be restored and whether they are final: a member archives one
// of those only after everything that its areas had by then.
class area_moments {
public:
    // `common` reads `whole`.
    [[nodiscard]] static result<area_moments> of(object_store& whole, archive_reader& common,
                                                 const wanted_moment& wanted, std::uint64_t now_ms);
    // From now on the moment is the one that the clocks of the members called `wall_ms`.
    void go_by_time(std::uint64_t wall_ms);

    struct found {
        moment when;         // has nothing if the area was empty then, or if its past is not known
        std::string unknown; // why its past is not known, for people
    };
    [[nodiscard]] result<found> in(const std::string& area, archive_reader& from) const;

    // The moment is a backup of everything; then these are its areas.
    [[nodiscard]] const std::optional<area_backups>& backup() const { return backup_; }
    // The time that was asked for, if the common area has it; else 0.
    [[nodiscard]] std::uint64_t wall_ms() const { return wall_ms_; }

private:
    [[nodiscard]] result<found> in_backup(const std::string& area, archive_reader& from) const;
    [[nodiscard]] result<found> at_wall_time(archive_reader& from) const;

    wanted_moment wanted_;
    std::uint64_t now_ms_ = 0;
    std::optional<area_backups> backup_;
    std::uint64_t wall_ms_ = 0;
    std::vector<contact> contacts_;
};

struct archived_past {
    moment when;
    keyspace objects;
    std::vector<replica_id> unread = {}; // as in concurrent_changes
};
// The `wanted` keys of one area, or of the common one, as they were at a moment: at `known`, or at `to` if
// `known` has nothing. not_found also if the archive does not know what the area had then.
[[nodiscard]] result<archived_past> read_past(object_store& whole, const std::string& area,
                                              const wanted_moment& to, const moment& known,
                                              std::uint64_t now_ms, const key_filter& wanted,
                                              const paging& pages = {});

// From the past just before a change: the past without that change, but with those of `here` that are
// concurrent with it.
[[nodiscard]] result<archived_past>
add_concurrent_changes(object_store& whole, const std::string& area, archived_past before,
                       const version_vector& here, const key_filter& wanted, const paging& pages);

// Gives `take` the changes of one area, or of the common one, that lie between two version vectors, each
// behind its causes. Returns how far the archive had them.
[[nodiscard]] result<version_vector>
read_changes(object_store& whole, const std::string& area, const version_vector& after,
             const version_vector& upto,
             const std::function<void(replica_id, const change_view&)>& take);

// Notices changes of several areas of which a restored state has only some parts.
class torn_changes {
public:
    // The state of one area, or of the common one.
    void add(const std::string& area, const rebuilt_state& built);
    // One line each, for people. A change that a backup's state may hold is not judged: a state does not say
    // which changes made it.
    [[nodiscard]] std::vector<std::string> describe() const;

private:
    struct change {
        std::string area; // of the first part that was found
        dot first;
        std::uint64_t stamp_ms = 0;
        std::uint32_t parts = 0;
        std::uint32_t found = 0;
    };
    std::map<std::uint64_t, change> open_; // by number; whole ones are forgotten
    std::uint64_t states_ms_ = 0;          // the newest stamp in any state of a backup
};

} // namespace weft
