#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/areas/comparison_state.hpp"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Owns which areas each linked member holds, and which channels are still to be opened. Decides which channel
// is opened next: only a few areas catch up on one link at the same time, so that a member with thousands of
// areas does not read them all at once. No I/O, no time of its own.
class area_offers {
public:
    struct peer {
        std::string name;
        instant since; // when the link was first seen
        bool full = false;
        bool named_all = false;      // a partial member has offered all that it holds
        std::set<std::string> holds; // of a partial member

        [[nodiscard]] bool has(const std::string& area) const {
            return area.empty() || full || holds.contains(area);
        }

        std::set<std::string> offered; // the areas that a partial member was offered
        bool awaits_end = false;       // a new full member: it wants to know when our offers end
        offers_end sent_end{};
        comparison_state compared;
        bool has_caught_up = false; // once, in all areas

    private:
        friend class area_offers;
        struct retry {
            instant at = instant::never();
            unsigned failures = 0;
            instant failed;
        };
        std::deque<std::string> wanted_;
        std::deque<std::string> urgent_;
        std::map<std::string, bool> waiting_; // in one of these two, and whether it is urgent
        std::map<std::string, instant> catching_up_; // area -> until when it counts
        std::map<std::string, retry> retries_;
    };

    void add_link(session_id id, std::string name, bool full);
    // Whether some channel is to be opened, or is catching up.
    [[nodiscard]] bool has_work(session_id id) const;
    void remove_link(session_id id) {
        peers_.erase(id);
        busy_.erase(id);
        questions_.erase(id);
    }
    [[nodiscard]] std::map<session_id, peer>& links() { return peers_; }
    [[nodiscard]] const std::map<session_id, peer>& links() const { return peers_; }
    [[nodiscard]] peer* find(session_id id);

    // That area needs a channel on that link. An urgent one does not wait for others to catch up. False
    // if that changes nothing.
    bool want(session_id id, const std::string& area, bool urgent = false);
    // The same after a channel failed: with a pause that grows with each failure.
    void want_again(session_id id, const std::string& area, instant now);
    // Whether a channel of that area is queued on that link, or catches up.
    [[nodiscard]] bool is_coming(session_id id, const std::string& area) const;
    // All areas for which is_coming is true on that link.
    [[nodiscard]] std::set<std::string> coming(session_id id) const;

    // Whether a channel has yet to be opened. One that has failed counts while `may_open` says so, which gets
    // the area and its failures.
    using retry_test = std::function<bool(session_id, const std::string&, unsigned)>;
    [[nodiscard]] bool has_unopened(session_id id, const retry_test& may_open) const;
    void on_question(session_id from, std::uint64_t number) { questions_[from] = number; }
    // The answers that are due, because their links have no unopened channel.
    [[nodiscard]] std::map<session_id, area_comparison> take_answers(const retry_test& may_open);

    struct next_channel {
        session_id over{};
        std::string area;
    };
    // The channel to open now, if any. It counts as catching up until `caught_up`.
    [[nodiscard]] std::optional<next_channel> next(instant now);
    void caught_up(session_id id, const std::string& area);
    // When `next` may give something though nothing else happens.
    [[nodiscard]] instant due() const;
    void check_invariants() const;

private:
    std::map<session_id, peer> peers_;
    std::set<session_id> busy_;                     // at least the peers that have work
    std::map<session_id, std::uint64_t> questions_; // the newest unanswered one of each peer
};

} // namespace weft
