#pragma once
#include "tests/sim/checkers.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft::sim {

// Members that put entries of presence and publish messages, and the checker of what their subscribers are
// told. It draws from a seed of its own.
//
//   always   a subscriber is told only what that member did in that area. It gets no message twice, and no
//            step of a process after a later one
//   healed   every message reaches every subscriber, everybody sees everybody's newest step, idle members
//            stay, and a silent member vanishes in time
class chatter {
public:
    chatter(simulation& world, std::uint64_t seed) : world_(world), random_(seed) {}
    chatter(const chatter&) = delete;
    chatter& operator=(const chatter&) = delete;

    // The member subscribes if its process has not yet. Then it puts, leaves or publishes.
    void act(host& one, const std::string& area);
    // Ends all subscriptions and entries, and waits until idle areas have closed.
    void fall_silent();
    // The checks of a healed world, among all `holders` of the area. It ends with `fall_silent`.
    void check(std::vector<host*> holders, const std::string& area);

    [[nodiscard]] problems take_problems() { return std::exchange(found_, {}); }
    [[nodiscard]] std::string summary() const;

private:
    // One process of a member, in one area.
    struct speaker {
        std::uint64_t number = 0;
        host* machine = nullptr;
        std::string area;
        std::weak_ptr<driver> engine;
        std::int64_t last_put = 0;
        std::map<std::string, std::int64_t> sees; // the newest deed of each member that is present
        std::map<std::uint64_t, std::int64_t> newest; // the newest deed that it saw of each speaker
        std::set<std::int64_t> heard;                 // messages
        std::size_t departures = 0;                   // that it was told of
        std::vector<scoped_subscription> subscriptions;
    };
    // A put or a message. Its value or text is its place in `deeds_`.
    struct deed {
        std::uint64_t speaker = 0;
        std::string member;
        std::string area;
    };

    speaker* speaker_at(host& one, const std::string& area); // null if the area is not open there
    [[nodiscard]] std::int64_t add_deed(const speaker& by);
    void put(speaker& by);
    [[nodiscard]] std::optional<std::int64_t> publish(const speaker& by);
    [[nodiscard]] const deed* known_deed(const speaker& at, const std::string& member,
                                         std::int64_t number);
    void on_presence(speaker& at, const presence_event& now);
    void on_message(speaker& at, const message_event& one);

    void check_messages(const std::vector<speaker*>& all);
    void check_newest(const std::vector<speaker*>& all);
    void check_vanishing(const std::vector<speaker*>& all);
    [[nodiscard]] std::size_t link_events() const;
    void problem(const speaker& at, const std::string& what);

    simulation& world_;
    random_generator random_;
    std::vector<deed> deeds_{1}; // 0 is none
    std::uint64_t speakers_made_ = 0;
    std::uint64_t told_ = 0;
    problems found_;
    std::map<std::pair<std::string, std::string>, std::unique_ptr<speaker>> speakers_; // by place
};

} // namespace weft::sim
