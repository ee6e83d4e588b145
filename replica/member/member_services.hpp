#pragma once
#include "base/result.hpp"
#include "replica/member/contact_file.hpp"
#include "replica/step/event.hpp"
#include "replica/storage/vote_store.hpp"
#include "replica/types/subscription.hpp"

#include <cstdint>
#include <memory>
#include <optional>

namespace weft {

class area_set;
class driver;
class elector;

// What only the driver of the common area has. It stands for the whole member, so it owns the elector, starts
// the callbacks that all areas share, and passes on to the other areas what happens to the member's links and
// log. Loop thread only, except where a comment says otherwise.
class member_services {
public:
    member_services(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk);
    member_services(const member_services&) = delete;
    member_services& operator=(const member_services&) = delete;

    [[nodiscard]] elector& election() { return *elector_; } // from any thread
    [[nodiscard]] area_set& areas() const;                  // from any thread
    [[nodiscard]] contact_file& contacts() { return contacts_; }

    void start_callbacks();
    // Handles a message for the elector or for another area. Returns false for any other message.
    [[nodiscard]] bool take(const received& frame);
    // Call it after each step. `member_news` is membership::news.
    void note_news(std::uint64_t member_news) { member_news_ = member_news; }
    // Has the elector poll the core if links or members have changed since it did so last.
    void notify_elector();
    // Ends a subscription to the primary or to areas. From any thread.
    void unsubscribe(subscription_id id);

private:
    void report_thrown(const std::string& what);

    driver& driver_;
    std::shared_ptr<elector> elector_;
    contact_file contacts_{driver_};
    std::uint64_t member_news_ = 0;
    std::uint64_t notified_news_ = 0; // `member_news_` when the elector polled last
};

} // namespace weft
