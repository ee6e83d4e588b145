#pragma once
#include "replica/attachments/part_link.hpp"
#include "replica/attachments/part_store.hpp"
#include "replica/links/device_account.hpp"
#include "replica/types/pending.hpp"

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the parts that this replica lacks and wants. Decides which peer is asked for each, and when. Loop
// thread only.
//
// Each wanted part is in exactly one list:
//
//   parked   no link can be asked. A new link, or a peer's `is_here`, ends that
//   queued   at the link that is most likely to have it
//   asked    there. It stays until it is stored, so a slow disk slows the requests
//
// What has come of a part outlives its link, but not the process.
class part_fetcher {
public:
    struct listener {
        // All wanted parts of an attachment are here.
        std::function<void(const std::string& area, const std::string& sha256)> complete;
        std::function<void()> has_work; // for `tick`
    };
    // `is_device`: this replica is one. `environment` must live until `clear`.
    part_fetcher(const env& environment, part_store& store, const part_links& links, bool is_device,
                 listener callback);

    // Wants the parts of that entry from the index `first` to before `end` which are not here, beside those
    // that are wanted already. May be called again when the entry has changed.
    void want(const std::string& area, const attachment_entry& entry, std::size_t first = 0,
              std::size_t end = SIZE_MAX);
    void drop(const std::string& area, const std::string& sha256);
    void clear();
    // Somebody waits for this part: it is asked for before those that are queued.
    void hurry(const part_id& part);

    [[nodiscard]] bool empty() const { return parts_.empty(); }
    [[nodiscard]] bool wants(const std::string& area, const std::string& sha256) const;
    [[nodiscard]] bool wants(const part_id& part) const { return parts_.contains(part); }
    [[nodiscard]] std::vector<std::string> wanted_in(const std::string& area) const;
    [[nodiscard]] std::uint32_t received_bytes(const part_id& part) const;
    // Whether that link has parts to give, or its peer has attached one that nobody gives.
    [[nodiscard]] bool has_work_for(part_link_id id) const;
    // The parts for which no link can be asked.
    [[nodiscard]] std::vector<part_id> parked_parts() const;
    [[nodiscard]] std::vector<part_id> wanted_parts() const;
    // What is wanted. It is stuck if a part was parked before `parked_before`, or cannot be stored.
    [[nodiscard]] attachment_traffic traffic(instant parked_before, const std::string& self) const;
    // Why a wanted part is not here, for people.
    [[nodiscard]] std::string why_missing(const part_id& part, const std::string& self) const;

    // The link is new, or its peer may hold more areas than before.
    void on_link(part_link_id id);
    // Call it when the link is no longer among `links`.
    void remove_link(part_link_id id);
    // `data`, `lacking` or `is_here`.
    void take(part_link_id from, const part_frame& frame);
    void on_stored(const part_id& part);
    // Sends requests. Returns when it has to be called again, if nothing else happens.
    [[nodiscard]] instant tick();
    void check_invariants() const;

private:
    struct wanted;
    using part_list = std::list<wanted*>;
    struct wanted {
        const part_id* id = nullptr;
        std::vector<std::string> of; // the attachments that wait for it
        std::set<std::string> kept_by;
        std::set<std::string> attached_by;
        std::set<part_link_id> tried;
        part_list* in = nullptr;
        part_list::iterator place;
        instant parked_at;
        std::uint32_t drafted_bytes = 0; // that the store was given
        bytes unwritten;                 // behind those
        std::uint64_t draft = 0;         // tells answers about earlier drafts apart
        bool was_wrong = false;          // the last draft did not have the hash
        bool asked_checked = false;
    };
    struct source {
        part_list queued;
        part_list asked;
        instant heard;
        instant rests_until;   // after a stall
        bool is_fresh = false; // it may be asked for parked parts
        allowance requests;
    };

    [[nodiscard]] std::optional<int> rank(const wanted& part, part_link_id id) const;
    [[nodiscard]] bool is_asked_of(const wanted& part, part_link_id id) const;
    static void move(wanted& part, part_list& to);
    void place(wanted& part);
    void release(source& from);
    void erase(wanted& part);
    void restart(wanted& part);
    [[nodiscard]] instant ask(part_link_id id, source& from, instant now);
    void take_data(wanted& part, part_link_id from, const part_frame& frame);
    void on_failed(const part_id& id, std::uint64_t draft, part_link_id from, const error& why);
    void pause(const error& why);

    env environment_;
    part_store& store_;
    const part_links& links_;
    bool is_device_;
    listener listener_;
    std::map<part_id, wanted> parts_;
    // By area and hash: the parts that are missing.
    std::map<std::pair<std::string, std::string>, std::vector<wanted*>> attachments_;
    part_list parked_;
    std::map<part_link_id, source> sources_; // all members, and the devices that had work lately
    std::map<std::string, part_link_id> device_links_; // the newest of each name; it may have ended
    std::size_t unwritten_bytes_ = 0;                  // that wait for the store's worker
    std::uint64_t asked_bytes_ = 0;                    // of all links, as `tick` has counted
    part_link_id next_turn_{};                         // links take turns at what all of them share
    std::uint64_t next_draft_ = 1;
    std::optional<error> why_paused_; // until a part is stored again
    instant paused_until_;
};

} // namespace weft
