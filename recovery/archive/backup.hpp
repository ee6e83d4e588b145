#pragma once
#include "recovery/archive/archiver.hpp"
#include "recovery/archive/repository_format.hpp"
#include "replica/types/status.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace weft {

class engine_port;

class replica;

// The kind, name and compression of a backup, and how its store is reached.
struct backup_options {
    backup_kind kind = backup_kind::full;
    std::string name = {}; // by default the time and the kind
    codec packed = codec::zstd;
    store_options store = {}; // if empty, those of the replica's archive or schedule at that URL

    // A copy that will be thrown away. Afterwards status, health and metrics show the backup before it.
    bool scratch = false;
};

// Makes a backup of a running replica at `url`. Writers go on meanwhile. If a backup was interrupted within
// the last hour, this call continues it. replica::status() shows the progress.
//
//   areas              a backup of a member has all areas as they were at one moment, its end. A backup of
//                      `replica::area` has that area alone
//   kinds              a full backup has the state. A differential one has the runs since the last full one,
//                      an incremental one those since the last of any kind. If there is none to build on, a
//                      full backup is made instead, and `note` says so
//   attachments        each is stored once for all backups. `note` names those whose bytes have not come
//   store              a store that fails is asked again for ten minutes
//   log_damaged        the backup was made, but without the areas that are named: their files are damaged
//   outdated           the log was cut again and again before the backup had all areas at one moment
//   timed_out          the store did not answer for ten minutes
//   not_found          the archive that the replica had there is gone: a disk may not be mounted
//   wrong_cluster      another cluster's archive is there
//   locked             another backup is in progress
//   invalid_argument   the URL, a name that is taken, or this is a partial member
[[nodiscard]] result<backup_status> back_up(replica& node, const std::string& url,
                                            const backup_options& options = {});
// The same without waiting. `done` is called once: on the loop, or at once if the backup cannot begin. It is
// not called if the replica closes first.
void back_up(replica& node, const std::string& url, const backup_options& options,
             std::function<void(result<backup_status>)> done);

// Makes a backup after the archive that this replica had at `url` is gone for good. The backup begins a new
// archive there, or uses one that is there by now. All members then go on with that archive.
[[nodiscard]] result<backup_status> replace_archive(replica& node, const std::string& url,
                                                    const backup_options& options = {});
// The same without waiting. `done` is called as for back_up.
void replace_archive(replica& node, const std::string& url, const backup_options& options,
                     std::function<void(result<backup_status>)> done);

// Begins a backup from inside the library. On the loop.
void begin_backup(const std::shared_ptr<engine_port>& engine, const std::string& url,
                  const backup_options& options, std::function<void(result<backup_status>)> done,
                  bool replaces_archive = false);

// The store and the workers that the backups of many areas use in turn. Only `work` calls the store.
struct backup_means {
    std::shared_ptr<object_store> store; // with the repository of the common area
    std::shared_ptr<worker> work;
    std::shared_ptr<worker> packing;
};
// The outcome of begin_area_backup.
struct made_backup {
    backup_status status;
    time_mark moment; // the moment that the backup restores
};
// The moment at which an incremental backup is to end, and the backup that it builds on, if any.
struct backup_end {
    std::string base;
    time_mark moment;
};
// A backup of one area that reports no events. `done` is called once, also if the area closes. On the loop.
void begin_area_backup(const std::shared_ptr<engine_port>& area, const backup_means& means,
                       const backup_options& options,
                       std::function<void(const result<made_backup>&)> done,
                       std::optional<backup_end> end = {});

} // namespace weft
