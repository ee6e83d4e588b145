#pragma once
#include "base/descriptors.hpp"
#include "base/env.hpp"
#include "base/random.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <set>

namespace weft {

inline constexpr std::string_view blocks_folder = "blocks";

// Removes the blocks and checkpoints of a replica's directory, durably.
[[nodiscard]] result<void> erase_blocks(disk& directory);
// Reports it if an erasure has failed. The next start tries again.
void warn_of_kept_blocks(const result<void>& erased, event_sink& events);

// The folder with the blocks and checkpoints of all areas of a member. The names of an area's files have one
// prefix. It also knows whether a read has failed, which stops all areas. From any thread, unless noted.
class block_folder : public std::enable_shared_from_this<block_folder> {
public:
    // On the loop. A state that fits its budget gets no folder: see `make`.
    explicit block_folder(const env& member);
    // `place` names `files` in messages.
    block_folder(result<std::unique_ptr<disk>> files, const std::string& place, std::uint64_t seed);
    // Makes the folder unless it is there. If that fails, the other calls say why. Only the loop, or a start,
    // may use the member's disk. So other callers get false, and the loop makes the folder soon.
    [[nodiscard]] bool make(bool is_starting);
    // On the loop, before the member's disk is destroyed. Readers of files go on working.
    void close();

    [[nodiscard]] std::string prefix_of(const std::string& area) const;
    [[nodiscard]] static std::string checkpoint_name(const std::string& prefix) {
        return prefix + "checkpoint.weft";
    }
    [[nodiscard]] std::string path_of(const std::string& name) const { return place_ + name; }
    // Random, so that no file of another directory has the name. Never 0.
    [[nodiscard]] std::uint64_t draw_number();

    [[nodiscard]] result<std::unique_ptr<file>> create(const std::string& name);
    [[nodiscard]] result<std::unique_ptr<file>> open(const std::string& name);
    // A file of blocks stays open for long, and keeps this permit meanwhile. over_limit if those of the
    // process have taken half of its descriptors.
    [[nodiscard]] result<std::shared_ptr<void>> permit_open_file(bool is_new) const;
    void note_appended(const std::string& name, std::uint64_t size);
    [[nodiscard]] std::uint64_t disk_bytes() const { return disk_bytes_; }
    // Refused after a failed read, so that no checkpoint names the bad block.
    [[nodiscard]] result<void> rename(const std::string& from, const std::string& to);
    // Removes the files with that prefix, except those that are `kept`.
    [[nodiscard]] result<void> remove(const std::string& prefix,
                                      const std::set<std::string>& kept = {});
    [[nodiscard]] result<void> erase_area(const std::string& area); // durably
    [[nodiscard]] result<void> keep_only(const std::vector<std::string>& areas);
    void sync_later(std::function<void(result<void>)> done); // on the loop
    // disk_full if so many more bytes would take the space that the log needs. Writes that lead to more free
    // space may take most of it.
    [[nodiscard]] result<void> check_room(std::uint64_t size, bool frees_space);
    // While it is spilling, no block is written, and all areas move theirs to memory. True if that begins.
    bool set_spilling(bool now) { return !is_spilling_.exchange(now) && now; }
    [[nodiscard]] bool is_spilling() const { return is_spilling_; }

    // `stop` is called when a read has failed, in the reader's thread. It must not call this object. An empty
    // function ends that.
    void on_failure(const std::string& prefix, std::function<void()> stop);
    // Removes that area's checkpoint, and stops all areas.
    void note_failure(const std::string& prefix, const error& why);
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    // Valid once it has failed, or has called a `stop`.
    [[nodiscard]] const error& failure() const { return failure_; }

private:
    using size_map = std::map<std::string, std::uint64_t>;
    void list_files();
    void forget(const std::string& name);

    home_process home_;
    std::string place_;
    mutable std::mutex mutex_;
    result<std::unique_ptr<disk>> files_;
    std::optional<env> member_; // until `close`
    bool is_making_ = false;
    size_map sizes_; // of all files, so that opening an area lists no directory
    std::atomic<std::uint64_t> disk_bytes_{0};
    random_generator numbers_;
    std::map<std::string, std::function<void()>> stoppers_;
    error failure_{};
    std::atomic<bool> has_failed_{false};
    std::atomic<bool> is_spilling_{false};
};

} // namespace weft
