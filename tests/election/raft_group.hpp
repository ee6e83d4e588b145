#pragma once
#include "base/random.hpp"
#include "election/raft.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// Voters in virtual time, with links and disks that fail, and checkers of what Raft promises:
//
//   one leader     no two voters ever lead in the same term
//   entries stay   what was committed is part of everything that is committed later
//   no lost vote   a voter that starts again knows at least the term in which it answered
class raft_group {
public:
    raft_group(std::size_t voters, std::uint64_t seed);

    void run_ms(std::int64_t ms);
    [[nodiscard]] bool run_until(const std::function<bool()>& reached, std::int64_t ms_max);

    void kill(std::size_t which, bool power_lost);
    void start(std::size_t which);
    void pause(std::size_t which, bool paused);
    void cut(std::size_t from, std::size_t to, bool cut); // one way
    void close_link(std::size_t one, std::size_t other);  // both are notified, and it opens again
    void hang_disk(std::size_t which, bool hangs);
    // One thing after the other goes wrong, and then all is healed.
    void run_with_faults(std::int64_t ms);
    void heal();

    // The voter that leads, with an entry of its term committed; the one of the highest term.
    [[nodiscard]] std::optional<std::size_t> leader() const;
    [[nodiscard]] raft& at(std::size_t which) const { return *nodes_[which].voter; }
    [[nodiscard]] bool up(std::size_t which) const { return nodes_[which].voter != nullptr; }
    [[nodiscard]] voter_id id(std::size_t which) const { return voter_id{which + 1}; }
    [[nodiscard]] std::size_t size() const { return nodes_.size(); }
    [[nodiscard]] instant now() const { return now_; }
    // Adds something to what the voters agree on.
    [[nodiscard]] bool append(const std::string& what);
    // Of the voters, those at these places; changes one voter after the other. Empty: as they are.
    void want_voters(std::set<std::size_t> which) { wanted_ = std::move(which); }
    void act(std::size_t which); // after a call of a voter from outside

    [[nodiscard]] const std::string& committed() const { return committed_; }
    [[nodiscard]] std::size_t terms() const { return leaders_.size(); }
    [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }

private:
    struct node {
        std::unique_ptr<raft> voter;
        hard_state disk;
        std::uint64_t life = 0;
        bool paused = false;
        bool hangs = false;
        std::vector<std::function<void()>> later; // what came while it was paused, or its disk hung
        instant woken_at = instant::never();
        std::uint64_t promised_term = 0; // the highest in which an answer left
    };

    void at_us(std::int64_t delay_us, std::function<void()> then);
    void notify_links(std::size_t which);
    void propose(std::size_t which);
    void deliver(std::size_t from, const raft_message& sent);
    void store(std::size_t which, std::uint64_t version, const hard_state& what);
    void check(std::size_t which);
    void one_fault();
    [[nodiscard]] bool linked(std::size_t one, std::size_t other) const;

    random_generator random_;
    instant now_;
    std::uint64_t next_event_ = 0;
    std::map<std::pair<std::int64_t, std::uint64_t>, std::function<void()>> events_;
    std::vector<node> nodes_;
    std::set<std::pair<std::size_t, std::size_t>> cuts_;
    std::set<std::pair<std::size_t, std::size_t>> closed_; // links, for a moment
    std::set<std::size_t> wanted_;
    std::string pending_;
    std::string committed_;
    std::map<std::uint64_t, std::size_t> leaders_; // by term
    std::vector<std::string> problems_;
};

} // namespace weft
