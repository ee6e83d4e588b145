#pragma once
#include "replica/areas/area_channels.hpp"
#include "replica/areas/area_offers.hpp"
#include "replica/links/device_account.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>

namespace weft {

class area_set;
class connections;

// Owns which areas each linked device holds, and the channels in its link. Decides when a channel is opened.
// A device gets one only for an area that it may read. About any other area it hears the same, whether that
// exists or not. Loop thread only.
class device_channels {
public:
    // `has_work` is called when `tick` has something to do.
    device_channels(area_set& areas, connections& links, loop& run, std::function<void()> has_work);

    // An upgraded device gets a channel also where nothing differs, because its areas may rise now.
    void add_link(session_id id, std::string url, std::shared_ptr<device_account> account,
                  bool is_upgraded);
    void remove_link(session_id id);
    // After an error the link must be closed.
    [[nodiscard]] result<void> take(session_id from, area_frame frame, instant now);
    void send(session_id to, const area_frame& what) { channels_->send(to, what); }
    void on_drained() { std::shared_ptr(channels_)->pump(); }

    // That area has more than before, or its first state has come.
    void on_changed(const std::string& area);
    // Opens a channel for each area of each linked device.
    void want_all();
    void tick(instant now);
    [[nodiscard]] instant due() const { return offers_.due(); }
    void check_invariants() const {
        offers_.check_invariants();
        channels_->check_invariants();
    }

    // The areas that the device has offered on that link, and may read.
    [[nodiscard]] const std::set<std::string>& held_on(session_id id) {
        return offers_.find(id)->holds;
    }

private:
    struct holders {
        std::set<session_id> links;
        bool are_linked = false; // each has a channel, or one is wanted
    };

    [[nodiscard]] bool hold(session_id id, const std::string& area);
    void withdraw(session_id id, const std::string& area);
    void want(session_id id, const std::string& area);
    [[nodiscard]] bool open(session_id id, const std::string& area);
    void answer_questions();
    void on_ended(session_id over, const channel_close& ours, const channel_close& theirs);

    area_set& areas_;
    std::function<void()> has_work_;
    std::shared_ptr<area_channels> channels_;
    area_offers offers_;
    std::map<session_id, std::shared_ptr<device_account>> accounts_;
    std::map<std::string, holders> by_area_;
    std::set<session_id> upgraded_;
    instant now_;
    bool is_refusing_ = false; // a channel is being closed that was never granted
    // The volume is damaged somewhere, so the summary of a closed area does not show that its data is there.
    bool doubts_summaries_ = false;
};

} // namespace weft
