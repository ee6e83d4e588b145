#pragma once
#include "replica/areas/held_area.hpp"
#include "replica/member/obstacles.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/pending.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

class attachment_keeper;
class device_areas;

// Counts the changes and files, in all areas, that no other full member has confirmed. It caches nothing, and
// never reports work as uploaded that it could not count. Loop thread only.
class pending_work {
public:
    // `device` is null at a member.
    pending_work(area_set& areas, attachment_keeper& attachments, device_areas* device)
        : areas_(areas), attachments_(attachments), device_(device) {}

    // The one answer to "is all work uploaded?". Nothing while logs have yet to be read: call it again.
    [[nodiscard]] std::optional<pending_status> pending();
    // The same with all that is in the way, of which the status names only one.
    struct tally {
        pending_status sum;
        std::vector<obstacle> obstacles;
        std::uint64_t weight = 0; // of the changes
    };
    [[nodiscard]] std::optional<tally> count_all();
    [[nodiscard]] area_pending pending_at_close(driver& engine);
    [[nodiscard]] std::optional<std::string> why_not_confirmed(held_area& area);
    void ask_for_confirmations();

    // An error if peers leave some area of this replica out.
    [[nodiscard]] result<void> check_all_served() const;
    [[nodiscard]] bool has_areas_or_files() const;
    [[nodiscard]] std::vector<peer_progress> progress_of_peers();
    // What follows the changes in replica::when_peer: files, and areas without a grant. An empty `area` means
    // all.
    void when_peer_has_rest(const std::string& peer, const std::string& area, instant until,
                            area_answer done);

    // Set until a rejoin has written the old member's changes again; it says why, if that has failed.
    std::optional<std::string> rejoin;

private:
    [[nodiscard]] bool count_pending(driver& engine, std::int64_t& budget_bytes,
                                     area_pending& into);
    [[nodiscard]] bool add_pending(const std::string& name, std::int64_t& budget_bytes, tally& all);
    void add_doubts(std::vector<obstacle>& to);
    void add_links(tally& all);
    [[nodiscard]] std::optional<std::string> area_without_grant();
    [[nodiscard]] peer_progress progress_of(const std::string& peer);

    area_set& areas_;
    attachment_keeper& attachments_;
    device_areas* device_;
};

} // namespace weft
