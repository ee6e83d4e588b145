#pragma once
#include "replica/attachments/part_roll_call.hpp"
#include "replica/attachments/part_store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// Keeps the files of a replica that fetches on demand within a budget. Loop thread only.
//
//   order   the file that was read longest ago goes first, and the replica's own files go last. The time of a
//           part's file keeps that order through a restart
//   proof   a file goes only after a linked full member that has noted it has checked its own copy. For an
//           own file, that member also says that no archive lacks it
class attachment_cache {
public:
    using file_name = std::pair<std::string, std::string>; // area and hash
    struct listener {
        std::function<void(const file_name&)> dropped;
        std::function<void()> has_work; // for `tick`
    };
    attachment_cache(const env& environment, part_store& store, const part_links& links,
                     std::uint64_t budget_bytes, listener callback)
        : environment_(environment), store_(store), links_(links), budget_bytes_(budget_bytes),
          listener_(std::move(callback)) {}

    // The entry may have changed, or which of its parts are here.
    void follow(const std::string& area, const attachment_entry& entry, bool is_own);
    void forget(const file_name& name);
    [[nodiscard]] std::vector<std::string> hashes_in(const std::string& area) const;
    // The file stays for as long as the reader holds `entry`.
    void on_read(const std::string& area, const std::shared_ptr<const attachment_entry>& entry);
    void take(part_link_id from, const part_frame& answer);
    // Returns when it has to be called again. `knows_all`: no part is needed by a file that `follow` has not
    // seen.
    [[nodiscard]] instant tick(bool knows_all);
    void check_invariants() const;

private:
    struct cached_file {
        std::set<part_id> parts; // that are here
        std::vector<std::string> kept_by;
        bool is_own = false;
        std::uint64_t used_ms = 0;
        unsigned refusals = 0; // of proofs, in a row
        instant rests_until;
    };
    struct proof {
        part_roll_call call;
        std::map<file_name, cached_file> files; // as they were when it began
        instant heard;
    };

    void put(const file_name& name, cached_file file);
    void note_use(const file_name& name, std::uint64_t wall_ms);
    [[nodiscard]] std::optional<part_link_id> keeper_of(const file_name& name,
                                                        const cached_file& file) const;
    void begin_proof(instant now);
    void end_proof(const proof& ended, instant now);
    void drop(const file_name& name);

    env environment_;
    part_store& store_;
    const part_links& links_;
    std::uint64_t budget_bytes_;
    listener listener_;
    std::map<file_name, cached_file> files_;
    std::set<std::tuple<bool, std::uint64_t, file_name>> order_; // `is_own` and `used_ms` of each
    std::map<part_id, std::size_t> users_;                       // files can share parts
    std::uint64_t held_bytes_ = 0;                               // of these parts
    std::multimap<file_name, std::weak_ptr<const attachment_entry>> readers_;
    // A player reads a video by many short requests. So the large file that was read last stays a little
    // longer.
    std::shared_ptr<const attachment_entry> last_read_;
    instant last_read_at_;
    std::size_t undated_ = 0; // files whose time is being read
    std::optional<proof> proof_;
    instant next_search_;
    instant warns_at_; // unless a file can go before
};

} // namespace weft
