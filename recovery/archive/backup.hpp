#pragma once
#include "recovery/archive/archiver.hpp"
#include "recovery/archive/repository_format.hpp"
#include "replica/status.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

class replica;

struct backup_options {
    backup_kind kind = backup_kind::full;
    std::string name = {}; // by default the time and the kind
    codec packed = codec::zstd;
    store_options store = {};
};

// Makes a backup of a running replica at `url`, while everybody writes. One that was interrupted goes on
// where it stopped, if the next one is asked for within an hour. Progress is in replica::status().
//
//   areas              a backup of a member has all areas, each as it was when its turn came. A backup of
//                      `replica::area` has that area alone
//   log_damaged        the backup was made, but without the areas that are named: their files are damaged
//   full               has the state; the others have the runs since the last full one, or the last one. If
//                      there is none, a full one is made instead, and `note` says so
//   store              one that fails is asked again for ten minutes
//   timed_out          it does not answer for ten minutes
//   not_found          the archive that the replica had there is gone: a disk may not be mounted
//   wrong_cluster      another cluster's archive is there
//   locked             another backup is under way
//   invalid_argument   the URL, a name that is taken, or this is a partial member
[[nodiscard]] result<backup_status> back_up(replica& node, const std::string& url,
                                            const backup_options& options = {});
// The same without waiting; `done` is called once, on the loop, or at once if it cannot begin. Not at all
// if the replica closes before.
void back_up(replica& node, const std::string& url, const backup_options& options,
             std::function<void(result<backup_status>)> done);

// The same after the archive that this replica had at `url` is gone for good: the backup begins another one
// in its place, or takes the one that is there by now. All members go on with that one.
[[nodiscard]] result<backup_status> replace_archive(replica& node, const std::string& url,
                                                    const backup_options& options = {});
void replace_archive(replica& node, const std::string& url, const backup_options& options,
                     std::function<void(result<backup_status>)> done);

// The same for parts of the library. On the loop.
void begin_backup(const std::shared_ptr<driver>& engine, const std::string& url,
                  const backup_options& options, std::function<void(result<backup_status>)> done,
                  bool replaces_archive = false);

// What backups of many areas share, one after the other. Only `work` calls the store.
struct backup_means {
    std::shared_ptr<object_store> store; // with the repository of the common area
    std::shared_ptr<worker> work;
    std::shared_ptr<worker> packing;
};
struct made_backup {
    backup_status status;
    time_mark moment; // that it stands for
};
// A backup of one area that reports no events. `done` is called once, also if the area closes. On the loop.
void begin_area_backup(const std::shared_ptr<driver>& area, const backup_means& means,
                       const backup_options& options,
                       std::function<void(const result<made_backup>&)> done);

} // namespace weft
