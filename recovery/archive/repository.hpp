#pragma once
#include "base/store_options.hpp"
#include "recovery/archive/repository_format.hpp"
#include "recovery/archive/run_index.hpp"
#include "recovery/stores/object_store.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// A backup in a repository, with its manifest.
struct listed_backup {
    std::string name;
    backup_manifest what;
};
// The readable backups, oldest moment first. `damaged` gets an error for each of the others.
[[nodiscard]] result<std::vector<listed_backup>>
list_backups(object_store& store, std::vector<error>* damaged = nullptr);

// The same at a URL. not_found if no repository is there.
[[nodiscard]] result<std::vector<listed_backup>> list_backups(const std::string& url,
                                                              const store_options& how = {});

// The member that opens a repository for writing.
struct repository_user {
    std::string cluster;
    std::string member;
    std::set<std::string> restored_from; // ids of repositories, as hex
    std::uint64_t fresh_id = 0;          // for a repository that does not exist yet
    std::uint64_t now_ms = 0;
    replica_id self{};
    std::set<std::uint64_t> cluster_ids; // all ids its member list ever had; the lowest counts
    std::set<replica_id> known;          // origins of its changes, its own ids, and its peers
    bool awaits_state = false;           // it started empty, and still lacks its peers' state
    std::uint64_t expected = 0;          // id of the repository it last used there; 0: none
    bool begins_anew = false;            // a new repository may replace the expected one
};

class engine_port;
class parcel_writer;
class timeline;
// Describes the member that `any_area` belongs to. `place` is that of the common repository. On the loop.
[[nodiscard]] repository_user user_of(engine_port& any_area, const std::string& place);

class repository;
// Notes in the replica's directory which repository it uses. On the loop.
void keep_place(engine_port& engine, repository& used);

// not_found if no repository is in that store.
[[nodiscard]] result<repository_about> read_about(object_store& store);

// Writes to a repository. All members write at the same time, so an object that exists already counts as
// written. Calls block, as the store's do. One thread at a time.
class repository {
public:
    // The repository of the common area in that store, or that of another area below it.
    explicit repository(std::shared_ptr<object_store> whole, std::string area = {});

    // From now on runs and marks go through that writer, and so does what begins an area's repository.
    void write_through(std::shared_ptr<parcel_writer> parcels) { parcels_ = std::move(parcels); }

    // Creates the repository, or checks whose it is. An area's repository opens the common one first, and has
    // the same owner.
    //
    //   wrong_cluster   it belongs to another cluster, also one of the same name, or to the one that this
    //                   cluster was restored from
    //   not_found       the one that this replica had there is gone: a disk may not be mounted
    [[nodiscard]] result<void> open(const repository_user& who);

    // Checks that the store still holds the repository that was opened, or its rightful replacement. An
    // operator may replace a repository, and so may another member if two began one at the same time.
    [[nodiscard]] result<void> check_there();
    // Whether the last `open` failed because the repository is that of another cluster with the same name.
    [[nodiscard]] bool is_of_namesake() const { return is_of_namesake_; }
    // The id of the common area's repository.
    [[nodiscard]] std::uint64_t id() const { return id_; }
    // The place of the common area's repository, for messages.
    [[nodiscard]] std::string whole_place() const {
        return (common_ ? *common_ : *this).store_->place();
    }
    // False if `open` or `check_there` found something that another member may be writing at the same time. A
    // long-running user should then open the repository again: in some stores the later writer wins.
    [[nodiscard]] bool settled() const { return settled_; }

    // How far the repository has the runs of the origins in `upto`. `from` is where a replica's log begins:
    // what the repository lacks before that is in `lacking`, and no log can bring it. With
    // `notes_gaps` the repository gets a note of that, and can tell such a gap from runs that it has lost.
    struct coverage {
        version_vector upto;
        version_vector lacking;
        run_index packs = {};                 // from `from` on
        std::vector<origin_state> stays = {}; // of each fork, a run of the branch that stays
    };
    // Lists the packs of these origins: see `coverage`. Those of ended timelines do not count.
    [[nodiscard]] result<coverage> covered(const version_vector& from, const version_vector& upto,
                                           bool notes_gaps = false);
    // Notes that the runs which the repository lacks just before `floor` have not come.
    [[nodiscard]] result<void> note_gaps_before(const version_vector& floor);
    // Looks again for runs of these origins, behind those that are known to be there.
    [[nodiscard]] result<version_vector> look_again(const version_vector& covered,
                                                    const std::vector<replica_id>& origins);

    // Stores consecutive runs of one origin as a pack.
    [[nodiscard]] result<pack_name> put_runs(std::span<const shared_bytes> runs);
    // Stores a batch of marks.
    [[nodiscard]] result<void> put_marks(const mark_batch& batch);
    // The time of the member's newest mark; 0 if it has none since `since_ms`.
    [[nodiscard]] result<std::uint64_t> newest_mark_ms(const std::string& member,
                                                       std::uint64_t since_ms);
    // The packs that lead from one vector to another; nothing if there is a gap.
    struct chosen_packs {
        std::vector<pack_name> names;
        std::uint64_t bytes = 0;
    };
    // Chooses the packs with the operations behind `after`, up to `upto`. Nothing if there is a gap.
    [[nodiscard]] result<std::optional<chosen_packs>> packs_between(const version_vector& after,
                                                                    const version_vector& upto);
    // The readable backups, oldest moment first.
    [[nodiscard]] result<std::vector<listed_backup>> backups() { return list_backups(*store_); }
    // Reads the notes of timelines again.
    [[nodiscard]] result<void> read_timeline();
    // Whether the moment belongs to the current timeline, as it was last read.
    [[nodiscard]] bool is_current(const time_mark& moment) const;
    // The store of the common area's repository, which has those of the other areas below it.
    [[nodiscard]] object_store& whole_store() { return common_ ? common_->store() : *store_; }
    // The store of this repository.
    [[nodiscard]] object_store& store() { return *store_; }

private:
    [[nodiscard]] result<void> open_area(const repository_user& who);
    [[nodiscard]] result<void> write(const std::string& in_whole, byte_view content);
    [[nodiscard]] result<version_vector> expired_runs();
    [[nodiscard]] result<repository_about> find_or_begin(const repository_user& who);
    [[nodiscard]] result<bool> was_replaced(std::uint64_t earlier);
    [[nodiscard]] tl::unexpected<error> of_another(const std::string& cluster) const;
    [[nodiscard]] result<void> check_owner(const repository_user& who, bool was_here);
    // For members without a list: whether `who` knows one of the other members that were let in.
    [[nodiscard]] result<bool> knows_a_writer(const repository_user& who);
    // Whether the repository is empty, or holds changes that `who` knows.
    [[nodiscard]] result<bool> fits_history(const repository_user& who);
    [[nodiscard]] tl::unexpected<error> gone() const;
    [[nodiscard]] result<run_index> packs_of(replica_id origin, std::uint64_t after,
                                             std::map<pack_name, std::uint64_t>* sizes = nullptr);

    std::string area_;
    std::unique_ptr<repository> common_; // null if this is the common one
    std::shared_ptr<object_store> store_;
    std::shared_ptr<parcel_writer> parcels_;   // null: each object is written by itself
    std::shared_ptr<const timeline> timeline_; // null: the first
    std::uint64_t id_ = 0;
    std::string cluster_;
    bool settled_ = true;
    bool is_of_namesake_ = false;
    bytes buffer_; // reused for each pack: fresh memory costs more than the copy
};

} // namespace weft
