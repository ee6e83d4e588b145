#pragma once
#include "replica/resets/heal_schedule.hpp"
#include "replica/step/effect.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace weft {

struct session;

// Owns the attempt to start afresh that is under way, and the changes that are set aside. Decides when a
// replica starts afresh by itself: when a link shows a fork of its own id, or a verdict against its side.
// A device also does so to heal. The host of each driver has one. Loop thread only.
//
//   events  reset.done says what became of the changes. reset.needed: an operator has to decide.
//           reset.failed: it is tried again. changes.void: some stay listed
class mender : public std::enable_shared_from_this<mender> {
public:
    // `device` is empty on a member, and while a device starts. Both it and `engine` outlive `stop`.
    mender(driver& engine, std::unique_ptr<afresh_store> store,
           const std::optional<device_areas>& device);
    // Before the driver starts. Finishes what an earlier process left undone.
    [[nodiscard]] result<void> start();
    void stop();

    void hear(const mend& news);
    // On a device: a member has said something new about this area.
    void on_terms() { soon(0); }
    // As the calls of `replica`. An empty `which` means all.
    using reset_callback = std::function<void(result<reset_summary>)>;
    void reset(const reset_options& asked, reset_callback done);
    [[nodiscard]] std::vector<void_change> listed();
    // Whether some change is listed, or was written again and is not durable yet.
    [[nodiscard]] bool has_set_aside() const { return !aside_.empty(); }
    using retry_callback = std::function<void(result<std::uint64_t>)>;
    void retry(std::vector<dot> which, retry_callback done);
    [[nodiscard]] result<std::uint64_t> drop(const std::vector<dot>& which);
    // Keeps changes that come from elsewhere, under a number of the caller's, and writes them again.
    [[nodiscard]] result<reset_summary> take_over(std::uint64_t number, set_aside all);

private:
    // A device's retry, which waits to hear whether some member has the changes.
    struct asking_retry {
        std::vector<dot> which;
        retry_callback done;
        session_id link{};
        std::uint32_t question = 0;
        instant until = {};
        std::optional<fork_message> answer = {};
    };

    void soon(std::int64_t ms);
    void tick();
    [[nodiscard]] std::optional<fresh_start::order> find_work(core& c);
    [[nodiscard]] result<fresh_start::order> order_for(core& c, reset_options asked) const;
    void begin_attempt(fresh_start::order what);
    void end_attempt(const result<reset_summary>& outcome);
    void end_healing(const fresh_start& over, const result<reset_summary>& outcome);
    void leave_to_operator(core& c, session& s, const std::string& why, bool has_left);
    void pass(core& c, std::uint64_t number, set_aside all, reset_summary& summary);
    void end_retry();
    [[nodiscard]] bool settle_doubts(const core& c, const std::set<dot>& wanted,
                                     const std::optional<fork_message>& answer);
    [[nodiscard]] result<std::uint64_t> retry_now(const asking_retry& asked);
    void tidy();
    void count_listed();
    [[nodiscard]] result<std::vector<dot>> chosen(const std::vector<dot>& which);

    driver& engine_;
    std::unique_ptr<afresh_store> store_;
    std::unique_ptr<timer> timer_;
    std::shared_ptr<fresh_start> attempt_;
    reset_callback done_; // of an operator's attempt
    std::deque<reset_callback>
        unanswered_;        // of those that have ended, until the disk has their outcome
    instant not_before_;    // after an attempt that failed
    unsigned failures_ = 0; // in a row
    std::map<std::uint64_t, set_aside> aside_;
    // The files change once the log is durable up to here.
    std::optional<log_index> tidies_at_;
    instant next_count_;
    std::optional<asking_retry> retry_;
    heal_schedule healing_;
    std::optional<reset_options>
        next_reset_; // of `done_`, while an attempt to heal makes way for it
};

} // namespace weft
