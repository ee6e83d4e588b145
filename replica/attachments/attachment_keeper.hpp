#pragma once
#include "base/ids.hpp"
#include "replica/attachments/attachment_cache.hpp"
#include "replica/attachments/named_files.hpp"
#include "replica/attachments/part_fetcher.hpp"
#include "replica/attachments/part_giver.hpp"
#include "replica/attachments/part_roll_call.hpp"
#include "replica/attachments/part_store.hpp"
#include "replica/attachments/reference_search.hpp"
#include "replica/types/attachment.hpp"

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace weft {

class area_set;
class core;
class driver;
class paced_line;
struct device_account;

// The files that a replica has whole, and that no other member has noted.
struct unnoted_files {
    using name = std::pair<std::string, std::string>; // area and hash
    std::map<name, std::uint64_t> sizes;
    std::uint64_t size_bytes = 0;                      // of all
    std::map<part_link_id, std::uint64_t> given_bytes; // of them, about, to each linked full member
    instant moved;                                     // when some bytes last left, or could not
    // On a device: those that it has not attached. A member asks it for them only after an offer.
    std::map<name, attachment_entry> of_others = {};
    instant next_offer = {};
};

// What a member knows of the files in archives.
struct archived_files {
    attachment_entries to_copy; // found whole, and not given to its own archive yet
    std::set<part_id> parts;    // of the files that its own archive has whole
    std::string trouble;        // a sentence, while some part is missing here
    bool is_elsewhere = false;  // it has no archive, and another member may have one
};

// On a device: the missing files that it does not fetch, because their keys do not name them.
struct unnamed_files {
    std::map<std::string, std::set<std::string>> hashes; // by area
    std::set<std::string> changed_areas;                 // since their missing files were looked at
    instant next_look;
    std::map<std::string, named_files> named; // by area: for references that have left their keys
    // Of `hashes`, those for which no search has been made yet, with the number of the one that will do.
    std::map<std::pair<std::string, std::string>, std::uint64_t> unsearched;
};

// Makes a member's parts follow the tables of its areas: it wants what a table lists and the disk lacks, and
// keeps this member's notes true. It owns the store, the fetcher, the giver and the links that they use. An
// area may close while its parts are fetched. Loop thread only.
class attachment_keeper : public std::enable_shared_from_this<attachment_keeper> {
public:
    attachment_keeper(area_set& areas, driver& member, worker_maker make_worker);

    void start();
    // Answers all who wait.
    void stop();

    // That area's core has news of its table, or the area is closed and its table has to be read.
    void look_at(const std::string& area);
    // On a device: that area has new operations.
    void on_area_changed(const std::string& area);
    // Links or members may have changed.
    void on_member_changed();
    // That peer may be asked about more areas than before.
    void on_offer(session_id from);
    void on_frame(session_id from, const part_frame& frame);

    // For the door. `line` gives null once the link is gone.
    void add_device(session_id id, const std::shared_ptr<device_account>& account,
                    std::function<paced_line*()> line);
    [[nodiscard]] bool fetches_from_device(session_id id) const;
    void remove_device(session_id id);
    void on_frame_of_device(session_id from, const part_frame& frame);

    // ---- for callers

    // Whether collected files of that area wait for a search, or for a sync of the log.
    [[nodiscard]] bool is_erasing(const std::string& area) const;
    // The log was synced: erases them now, and not at the next poll.
    void resume_erasing();

    [[nodiscard]] part_store& store() { return store_; }
    [[nodiscard]] part_giver& giver() { return *giver_; }
    [[nodiscard]] draft_tag new_draft_tag() { return draft_tag{next_draft_++}; }
    // Reads one part of an attachment, as part_store::read does. One that is missing is fetched first, and
    // so is the next. not_here_yet if it has not come at `until`.
    struct reading {
        std::string area;
        std::shared_ptr<const attachment_entry> entry;
        std::size_t index = 0;
        part_slice slice;
        bool is_checked = false; // an earlier reading has checked this part
        instant until;
        std::shared_ptr<sha256_hasher> hasher;
        part_store::answer<bytes> done;
    };
    void read(reading what);
    // The next two read the member's core, so no core may be locked.
    [[nodiscard]] attachment_status status_of(const std::string& area, attachment_entry entry);
    [[nodiscard]] attachment_totals totals_of(driver& engine);
    [[nodiscard]] std::uint64_t wanted_in(const std::string& area) const {
        return fetcher_.wanted_in(area).size();
    }

    // Whether a linked full member has shown that it has all parts. Call it again, with the same `proof`,
    // until it says yes.
    struct file_proof {
        std::optional<part_roll_call> call;
        instant begins_anew;
    };
    [[nodiscard]] bool is_shown(driver& engine, const std::string& sha256,
                                const std::shared_ptr<file_proof>& proof);

    // While the result lives, nothing is collected: an upload has parts that no entry lists yet.
    [[nodiscard]] std::shared_ptr<void> pin() const { return pins_; }
    // Erases the area's parts that no entry lists, as after a crash, if they are older than `before_ms`.
    // `done` gets what erase_some_parts gives.
    void erase_unlisted(driver& engine, std::uint64_t before_ms,
                        part_store::answer<std::vector<found_part_file>> done);
    // For the archive: by area, the attachments that were found whole since the last call.
    [[nodiscard]] attachment_entries take_whole() { return std::exchange(archive_.to_copy, {}); }
    void note_archived(const std::string& area, const attachment_entry& entry);
    void forget_archived() { archive_.parts.clear(); }
    // Whether the file is here, and this member's archive has yet to copy it.
    [[nodiscard]] bool awaits_archive(const std::string& area, const attachment_entry& entry) const;

    [[nodiscard]] std::vector<part_id> stranded_parts() const { return fetcher_.parked_parts(); }

    // ---- what is on its way: attachment_traffic.cpp

    // Visits the files of that area that are here, and of which no other full member has a confirmed note.
    void for_each_only_here(driver& engine,
                            const std::function<void(const attachment_entry&)>& visit);
    // Empty unless that call has last found an own file of the area whose bytes are nowhere.
    [[nodiscard]] std::string why_lost(const std::string& area) const;
    [[nodiscard]] bool is_asked_by_full_member() const;
    // On a device: of how many missing files it does not know yet whether it needs them.
    [[nodiscard]] std::size_t undecided_files() const { return unnamed_.unsearched.size(); }
    // The unnoted files of that area, or with "" of all areas. None unless the peer is a linked full member.
    [[nodiscard]] std::vector<unnoted_files::name> unnoted_for(const std::string& peer,
                                                               const std::string& area);
    [[nodiscard]] bool is_unnoted(const unnoted_files::name& file) const {
        return outgoing_.sizes.contains(file);
    }
    [[nodiscard]] std::vector<part_id> wanted_parts() const { return fetcher_.wanted_parts(); }
    void on_archive_failed(const error& why);
    [[nodiscard]] attachment_traffic measure_traffic();
    // What was measured last. From any thread.
    [[nodiscard]] attachment_traffic traffic() const;

    // ---- for the release of an area

    // Erases the area's parts once linked full members have shown that they have all that is here; without
    // `hands_over`, at once. Call it until it gives nothing; until then it says what it waits for.
    [[nodiscard]] std::optional<std::string> release_waits_for(driver& engine, bool hands_over);
    // The area is gone, or stays after all.
    void end_release(const std::string& area);

private:
    [[nodiscard]] bool is_here(const std::string& area, const attachment_entry& entry) const;
    [[nodiscard]] std::vector<attachment_entry> entries_of(driver& engine);
    [[nodiscard]] std::optional<std::string> hand_over(driver& engine);
    void add_link(part_link_id id, part_link link, std::function<paced_line*()> line);
    void remove_link(part_link_id id);
    void follow_member();
    void take(part_link_id from, const part_frame& frame);
    void on_stored(const part_id& part);
    void on_lost(const part_id& part, const error& why);
    struct erasing_state {
        instant not_before;
        std::optional<reference_search> search;
        std::optional<bool> is_owed; // a search, as the area's files say
    };
    [[nodiscard]] bool owes_search(driver& engine);
    void note_owed_search(driver& engine, bool is_owed);
    [[nodiscard]] std::optional<reference_search>
    finished_search(core& locked, const std::vector<attachment_entry>& collected);
    void search_references();
    [[nodiscard]] bool erase_collected(core& locked, const std::vector<attachment_entry>& collected,
                                       bool are_new, std::vector<catalogue_write>& revivals);
    void want_missing(core& locked, const std::vector<attachment_entry>& missing);
    void note_unnamed(const std::string& area, const std::string& sha256, bool is_searched);
    void want_no_more(const std::string& area, const std::string& sha256);
    void want_for(const reading& what);
    [[nodiscard]] bool is_unnamed(const std::string& area, const std::string& sha256) const;
    [[nodiscard]] instant look_at_changed_areas(instant now);
    [[nodiscard]] std::set<std::string> followed_in(const std::string& area) const;
    void read_again(const std::string& area);
    void follow_table(const std::string& area, attachment_news news);
    [[nodiscard]] error not_here_yet(const reading& what);
    [[nodiscard]] bool is_other_keeper(const std::string& name) const;
    void follow_notes(const unnoted_files::name& file, const attachment_entry* whole);
    [[nodiscard]] std::optional<std::string> key_that_names(core& locked,
                                                            const attachment_entry& file);
    void offer_last_copies(instant now);
    [[nodiscard]] instant publish_traffic();
    void tick_soon();
    void tick();

    area_set& areas_;
    driver& member_;
    part_links links_;
    part_store store_;
    part_fetcher fetcher_;
    std::optional<part_giver> giver_; // from `start` on
    std::set<std::string>
        members_; // whose notes count: none that was removed, or of a restored cluster
    std::map<std::string, attachment_news> unread_; // by area
    std::map<std::string, attachment_news>
        unnoted_; // read again at `next_note_`: a note was refused
    instant next_note_;
    std::list<reading> readers_;
    // Areas that are being released, and how the erasing of their parts has ended.
    std::map<std::string, std::shared_ptr<std::optional<result<void>>>> erased_;
    std::map<std::string, part_roll_call> roll_calls_; // of releases, by area
    std::list<std::weak_ptr<file_proof>> proofs_;      // whose calls are under way
    archived_files archive_;
    unnamed_files unnamed_;
    std::optional<attachment_cache> cache_;
    std::map<std::string, erasing_state> erasing_; // by area
    unnoted_files outgoing_;
    std::map<std::string, std::string> lost_keys_; // by area: one key that names a lost file
    // Own files without bytes, for which all values were searched: the key that was found, if any.
    std::map<unnoted_files::name, std::optional<std::string>> searched_;
    mutable std::mutex traffic_mutex_;
    attachment_traffic traffic_;
    instant next_measuring_;
    std::shared_ptr<void> pins_ = std::make_shared<char>();
    std::uint64_t next_draft_ = 1;
    std::unique_ptr<timer> timer_;
    bool is_member_stale_ = true;
    bool is_posted_ = false;
    bool is_stopped_ = false;
};

} // namespace weft
