#pragma once
#include "replica/attachments/part_link.hpp"
#include "replica/attachments/part_store.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the requests of peers for parts. Sends each part slice by slice, as fast as the link takes them, so a
// slow peer costs little memory. Loop thread only.
class part_giver {
public:
    // `has_work` is called when `tick` has something to do. It may be called after this object is gone.
    part_giver(part_store& store, const part_links& links, std::function<void()> has_work)
        : store_(store), links_(links), has_work_(std::move(has_work)) {}

    // Any step that asks.
    void take(part_link_id from, const part_frame& asked);
    // Tells the peers that have asked in vain in that area.
    void on_stored(const part_id& part);
    void remove_link(part_link_id id) { takers_.erase(id); }
    void tick();

    // What that peer has asked for and not got, and what it has got since the last call of the second.
    [[nodiscard]] std::uint64_t asked_bytes(part_link_id id) const;
    [[nodiscard]] std::uint64_t take_given_bytes(part_link_id id);

    // All that full members have got in this process, but without the members of these names.
    [[nodiscard]] std::uint64_t given_to_full_members(std::span<const std::string> without) const;

private:
    struct request {
        part_id part;
        std::uint32_t offset = 0;
        bool checks = false;
        std::uint64_t number = 0;
        std::uint32_t proves = 0; // the step that has asked for a proof; 0 if it is for bytes
    };
    struct taker {
        std::deque<request> waiting;
        std::set<std::string> awaited_areas;
        std::size_t queued_slices = 0; // in the link
        std::uint64_t given_bytes = 0;
        bool is_reading = false;
    };

    void refuse(part_link_id to, const part_id& part);
    void read_next(part_link_id id);
    void on_read(part_link_id id, const request& asked, result<bytes> data);

    part_store& store_;
    const part_links& links_;
    std::function<void()> has_work_;
    std::map<part_link_id, std::shared_ptr<taker>> takers_;
    std::map<std::string, std::uint64_t> given_to_full_members_; // bytes, by name
    std::uint64_t next_request_ = 0;
};

} // namespace weft
