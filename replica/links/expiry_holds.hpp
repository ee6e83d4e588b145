#pragma once
#include "base/env.hpp"
#include "replica/history/expiry_reports.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Decides which expired keys a member keeps for the sake of devices. They stay hidden all the same.
//
//   backlogs   a device's later changes may renew what expires, or arrives, during its upload. Devices are
//              not trusted, so a backlog holds such keys for limits::expired_kept_ms at most
//   moves      a moved document stays while a device may write here, so that a late edit shows it again
class expiry_holds {
public:
    expiry_holds(const keyspace& state, const version_vector& applied, bool may_have_devices)
        : state_(state), applied_(applied), may_have_devices_(may_have_devices) {}

    // That device has `has`. `now_ms` is the time by which objects expire.
    void await_backlog(const std::string& device, const version_vector& has, instant now,
                       std::int64_t now_ms);
    [[nodiscard]] bool has_backlog() const { return !backlogs_.empty(); }
    // For people: whose backlog holds keys, and for how long. There must be one.
    [[nodiscard]] std::string describe_backlog(instant now) const;
    // For the next start. The mark changes when the backlogs have to be stored again; it is 0 if none
    // matters.
    [[nodiscard]] std::uint64_t mark_of_backlogs() const;
    [[nodiscard]] bytes encode_backlogs() const;
    void load_backlogs(byte_view stored, instant now, std::int64_t now_ms);
    // How many devices have added to what the present backlogs hold.
    [[nodiscard]] std::size_t uploaders() const { return uploaders_.size(); }
    // Whether moved documents were found. They are kept until `keep_moved` says that no device may write
    // here.
    [[nodiscard]] bool has_moved() const { return has_moved_; }
    void keep_moved(bool keeps);

    // Call it regularly. True if keys may go that were held before.
    [[nodiscard]] bool update(instant now);
    [[nodiscard]] bool holds(const expiry_index::due_key& hidden);
    // Takes out of a report what a backlog may renew, so that other members keep it, too.
    void narrow(holder_report& report) const;
    // The hidden keys up to this one are moved documents that are kept.
    [[nodiscard]] const std::optional<expiry_index::due_key>& kept_upto();

private:
    struct backlog {
        version_vector awaited;
        instant since;
        // The time, and what was here, when it began.
        std::int64_t since_ms = 0;
        version_vector before;
    };
    [[nodiscard]] bool keeps_as_moved(const expiry_index::due_key& hidden);

    const keyspace& state_;
    const version_vector& applied_;
    bool may_have_devices_;
    std::map<std::string, backlog> backlogs_; // by device; they outlive a link that breaks
    std::set<std::string> uploaders_;
    std::uint64_t begun_backlogs_ = 0;
    std::optional<expiry_index::due_key> kept_upto_;
    std::int64_t kept_keys_ = 0; // up to there
    instant searched_;
    bool keeps_moved_ = true;
    bool has_moved_ = false;
    bool has_released_ = false;
};

} // namespace weft
