#pragma once
#include "replica/state/paging/checkpoint_codec.hpp"
#include "replica/storage/block_store.hpp"

// The file from which a paged state opens without reading its blocks. It may be deleted at any time, and its
// layout may change in any release.
namespace weft {

struct checkpoint {
    state_image image;
    std::optional<log_index> base; // as in replica_identity
    hlc oldest_change;             // no change that the newest snapshot lacks is older
    bytes removals;                // of removed_documents and merge_losses
};

// Checks the file, and the end of each block file. The caller checks that it fits the log. With
// `may_pack`, hot keys beyond the budget go into new blocks. On the loop.
[[nodiscard]] result<checkpoint> read_checkpoint(const std::shared_ptr<block_store>& store,
                                                 const std::shared_ptr<key_cache>& cache,
                                                 const rules& ruled_by, bool may_pack = false);

// Writes a checkpoint beside the old one. Destroying it before `commit` leaves the old one. Loop thread only.
class checkpoint_writer {
public:
    checkpoint_writer(block_store& store, checkpoint content);
    checkpoint_writer(const checkpoint_writer&) = delete;
    checkpoint_writer& operator=(const checkpoint_writer&) = delete;
    ~checkpoint_writer();

    [[nodiscard]] result<void> write_some();
    [[nodiscard]] bool is_written() const { return records_.done(); }
    [[nodiscard]] keyspace take_hot_keys() { return records_.take(); }
    // Then the caller syncs each file that this gives, until it gives null.
    [[nodiscard]] file* next_to_sync();
    void note_failed_sync();
    // Replaces the old checkpoint. Gives the block files that the new one names.
    [[nodiscard]] result<block_store::file_list> commit();

private:
    [[nodiscard]] std::string fresh_name() const;
    [[nodiscard]] result<void> append(byte_view record);

    block_store& store_;
    block_store::file_list files_;
    bytes header_;
    checkpoint_codec::encoder records_;
    std::shared_ptr<file> out_;
    std::uint32_t crc_ = 0;  // of all records so far
    std::size_t synced_ = 0; // of `files_`
    std::shared_ptr<file> syncing_;
};

} // namespace weft
