#pragma once
#include "replica/state/paging/block_source.hpp"
#include "replica/state/paging/job_pager.hpp"
#include "replica/storage/block_folder.hpp"

namespace weft {

struct engine_options;

// The block files of one open area. New blocks are appended to one of them, and those of each branch to
// another. From any thread, unless noted.
//
//   bytes     that were written never change, and no name is used twice
//   a file    is removed once no table has it, and the checkpoint on the disk does not name it
//   failures  after a failed write it takes no blocks until `retry`, and then begins a new file
class block_store final : public block_sink, public std::enable_shared_from_this<block_store> {
public:
    using file_list = std::vector<std::shared_ptr<const block_source>>;

    block_store(std::shared_ptr<block_folder> folder, const std::string& area,
                std::uint64_t cache_bytes);

    [[nodiscard]] std::optional<block_place> put(byte_view block) override;
    [[nodiscard]] std::optional<block_place> put_moved(byte_view block) override;
    [[nodiscard]] bool takes_blocks() const override;
    [[nodiscard]] bool is_spilling() const override { return folder()->is_spilling(); }
    void throw_if_failed() const override;
    [[nodiscard]] std::shared_ptr<block_sink> branch(std::uint64_t file_number) override;

    [[nodiscard]] const std::shared_ptr<block_folder>& folder() const;
    [[nodiscard]] const std::string& prefix() const;
    // Why it takes no blocks.
    [[nodiscard]] std::optional<error> refusal() const;
    void retry();

    // ---- on the loop

    // Called with the size of each new block until the start ends.
    std::function<void(std::size_t)> on_rebuild;
    // Until then a failed read stops nobody, because the start can do without the checkpoint.
    void end_start();
    // Takes back what the start has written, and forgets what it has read. No table may be left.
    void roll_back_start();
    void close();

    [[nodiscard]] result<std::shared_ptr<const block_source>> open_file(std::uint64_t number);
    // These files are named by the checkpoint on the disk; nothing if there is to be none. Removes all other
    // files that no table has.
    void set_checkpoint(std::optional<file_list> named);
    // These two are the halves of that call, for a start: it removes nothing before it has succeeded.
    void note_checkpoint(std::optional<file_list> named);
    void remove_other_files();
    // For the checkpoint of a close. It removes all other files, which the next start would have to.
    void set_last_checkpoint(file_list named);
    [[nodiscard]] bool has_checkpoint() const { return checkpoint_.has_value(); }
    // Whether the checkpoint names a file that no table has any more.
    [[nodiscard]] bool keeps_dead_file() const;
    void remove_unused();
    // All present files get no more blocks, and tables move theirs out.
    void retire_files();
    // The size of the files that were retired so, and are still there.
    [[nodiscard]] std::uint64_t retired_bytes() const;
    // The handle by which that file has to be synced; null if it got no block since the last call.
    [[nodiscard]] std::shared_ptr<file> take_unsynced(const block_source& which);
    // The syncs were given up. `has_failed`: so the blocks of these files move to a new one.
    void distrust(const file_list& which, bool has_failed);

private:
    struct area_facts; // what files share with the store, which they may outlive
    class block_file;
    class branch_sink;
    struct open_block_file {
        std::shared_ptr<block_file> content;
        std::shared_ptr<file> handle;
        bool is_synced = true;
        std::uint64_t found_bytes = 0; // its size when the start opened it; 0 for a new file
    };

    // `appended` is the number of the file that gets the caller's blocks, until that is full or gone.
    [[nodiscard]] std::optional<block_place> put(byte_view block, bool is_moved,
                                                 std::uint64_t& appended);
    [[nodiscard]] result<block_place> append(byte_view block, bool frees_space,
                                             std::uint64_t& appended);
    [[nodiscard]] result<void> add_file(std::uint64_t number, bool is_new);
    void remove_unused_locked();

    std::shared_ptr<area_facts> area_;
    mutable std::mutex mutex_; // taken before the folder's
    std::vector<open_block_file> files_;
    std::uint64_t appended_ = 0;
    std::optional<file_list> checkpoint_;
    std::optional<error> refusal_;
    std::uint64_t room_bytes_ = 0; // that may be written before the disk is asked again
};

// The cache and the block files of the open area that has these options.
[[nodiscard]] paging paging_of(const engine_options& options);
// Whether that area of the member has a checkpoint, which may or may not fit.
[[nodiscard]] bool has_checkpoint(const engine_options& member, const std::string& area);

} // namespace weft
