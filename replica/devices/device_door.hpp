#pragma once
#include "replica/cluster/level_blockers.hpp"
#include "replica/devices/device_channels.hpp"
#include "replica/devices/device_rules.hpp"
#include "replica/runtime/connections.hpp"
#include "replica/state/accepted_losses.hpp"
#include "transport/registry.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace weft {

class attachment_keeper;
class core;
class driver;

// Whether the member with this common area serves no device, because its state comes from a restore.
[[nodiscard]] bool pauses_devices(core& common);
// Tells whether a replica id is, or was, that of this member's directory.
[[nodiscard]] std::function<bool(replica_id)> ids_of_directory(const core& common);

// Owns a member's listeners for devices, and their links. Decides which device is let in, and for how long.
//
// These links never reach the core of the common area. The door answers in its place, as a member with an
// empty common area would. It says nothing before it has seen a valid token. When the settings of a device
// change, the door closes its link, and the next one begins with the new settings. Loop thread only, except
// where a comment says otherwise.
class device_door : public std::enable_shared_from_this<device_door> {
public:
    // `pin` gives the pin of the listeners' key.
    device_door(area_set& areas, attachment_keeper& attachments, driver& member,
                transport_registry& transports, std::function<std::string()> pin);

    [[nodiscard]] result<void> start();
    void stop();

    // The list of devices may have changed.
    void on_member_changed();
    void on_area_changed(const std::string& area) { channels_.on_changed(area); }
    // Fills in what this member knows of these devices.
    void describe(std::vector<device_status>& all);
    // Whether that device is linked, and has given all its changes of the area. A quiet link may be dead: it
    // gets a ping, and counts once the answer has come.
    [[nodiscard]] bool has_all_of(const std::string& device, const std::string& area);
    // Pings that device, however recently it was heard. `has_all_of` is false until it has answered.
    void probe(const std::string& device);
    // Whether such an answer may still come soon.
    [[nodiscard]] bool awaits_answers() const;

    // From any thread.
    [[nodiscard]] const std::vector<std::string>& listening() const { return totals_.listening; }
    [[nodiscard]] device_totals totals() const; // but for `enrolled` and `paused`
    [[nodiscard]] std::string pin() const { return pin_(); }
    [[nodiscard]] result<void> check_address(std::string_view url) const {
        return transports_.check(url);
    }

private:
    // A device that has shown a valid token since the start.
    struct known_device {
        std::shared_ptr<device_account> account;
        std::optional<session_id> link = {};
        std::string url = {};
        instant heard = {};
        instant refused_until = {};       // after an offence
        std::uint64_t replaced_nonce = 0; // of the process that has lost its link to another one
        // How far it has come since the restore of that time.
        device_recovery recovery = device_recovery::unheard;
        std::uint64_t restored_ms = 0;
        instant watched_until = {}; // `has_all_of` was asked, and may be asked again
    };
    struct guest {
        std::string url;
        instant heard;
        // The rest is set when the token was accepted.
        known_device* device = nullptr;
        std::string token_hash = {};
        std::string dialed = {};
        std::uint64_t nonce = 0;
        std::int64_t keep_alive_ms = 0; // 0 unless the link is quiet
        bool is_metered = false;
        instant pinged = {};
        std::optional<instant> probed = {};
        bool owes_pong = false;                 // for the ping of `probed`
        instant sends_since = instant::never(); // data has come, but no heartbeat behind it
        std::vector<device_wait> told_waits = {};
        std::uint64_t told_loss_ms = 0;
        bool told_of_notes = false; // copy_notes_line
        std::pair<std::uint64_t, std::uint64_t> told_rules =
            {}; // revision and version, in the Hello
    };

    void on_link(std::unique_ptr<link> fresh);
    void on_received(const received& got);
    [[nodiscard]] result<void> deliver(session_id id, const message& what);
    [[nodiscard]] result<device_settings> find_settings(std::string_view name,
                                                        const std::string& token_hash) const;
    [[nodiscard]] result<void> let_in(session_id id, const hello_message& hello);
    void greet(session_id id, const hello_message& hello);
    void send_terms(session_id id, std::optional<stored_rules> lacked = {});
    void send_heartbeat(session_id id, std::uint64_t pong);
    void watch(session_id id, instant now, bool rereads);
    void close(session_id id, const error& why, bool tells);
    void forget(session_id id, const error& why);
    void report(severity level, std::string what, const std::string& where,
                const std::string& text);
    [[nodiscard]] bool answers(session_id id, instant now);
    [[nodiscard]] bool reread_changed(instant now);
    void look_at_member();
    void read_decisions(core& common);
    [[nodiscard]] std::uint64_t accepted_loss_ms_of(const device_account& account) const;
    void follow_recovery(known_device& device);
    void look_at_quotas(instant now);
    template <class Change>
    void count(Change change) {
        std::lock_guard hold(totals_mutex_);
        change(totals_);
    }
    void tick_soon();
    void tick();

    area_set& areas_;
    attachment_keeper& attachments_;
    driver& member_;
    transport_registry& transports_;
    std::function<std::string()> pin_;
    std::vector<std::unique_ptr<listener>> listeners_;
    connections links_;
    device_channels channels_;
    std::shared_ptr<const level_blockers> blockers_; // at the last look
    std::map<session_id, guest> guests_;
    std::map<std::string, session_id> by_token_hash_;        // the guests that were let in
    std::map<std::string, known_device, std::less<>> known_; // by the name of its replica
    std::shared_ptr<device_commons> commons_;
    device_rules rules_;
    mutable std::mutex totals_mutex_; // the loop reads them without it
    device_totals totals_;
    std::uint64_t nonce_;
    std::uint64_t restored_ms_ = 0; // as in device_terms
    std::vector<accepted_loss> accepted_losses_;
    std::unique_ptr<timer> timer_;
    instant next_watch_;
    instant next_quota_look_;
    bool is_list_stale_ = false;
    bool is_posted_ = false;
    bool is_stopped_ = false;
};

} // namespace weft
