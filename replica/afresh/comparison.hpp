#pragma once
#include "replica/afresh/void_runs.hpp"
#include "replica/state/state_image.hpp"
#include "transport/message.hpp"

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace weft {

// Where this replica's history of one id leaves the giver's.
struct fork_point {
    std::uint64_t valid = 0;           // op counter up to which both have the same
    std::uint64_t proved = UINT64_MAX; // from here on the giver surely has another history
    bool is_lacked = false;            // as in void_branch
};
using fork_points = std::map<replica_id, fork_point>;

// Finds the fork points between this replica's log and the history of a giver. Hashes decide: the giver is
// asked for the ends of our runs, newest first, until it has the same one.
//
// If the giver's log does not reach back so far, stamps decide. The stamps of one id grow, so a run that is
// stamped later than a later operation of the giver's history is not in that history. Own runs that nothing
// decides are unproved. Those of other ids count as valid: their origin judges them.
class fork_search {
public:
    // All runs of the log, in order. Then the heads and the floor of the history.
    void note(const run_header& header, run_hash hash);
    void end_notes(std::span<const origin_state> heads, const version_vector& floor);

    // The points to ask for next; none if the giver has said all that it can.
    [[nodiscard]] std::vector<origin_state> question();
    [[nodiscard]] result<void> take(const fork_message& answer);
    // The session has shown that the two have two histories of that id. After the last answer.
    void is_forked(replica_id origin);
    // What the giver's state shows: verdicts, and the stamps in its registers.
    void scan(const keyspace& state);
    // A run with a start mark that the giver's state should have, and lacks, is not in the giver's history.
    void compare_start_marks(const state_image& given, const keyspace& own);

    // For an id of this replica: the op counter from which on it may have written over a lost tail, or 0 if
    // that is not known. Nothing for other ids.
    using doubt = std::function<std::optional<std::uint64_t>(replica_id)>;
    [[nodiscard]] fork_points judge(const doubt& doubted_from) const;
    [[nodiscard]] const version_vector& giver_has() const { return giver_has_; }

private:
    struct run_end {
        std::uint64_t first = 0; // 0: the run is not in the log
        std::uint64_t last = 0;
        run_hash hash{};
        hlc oldest = {};
    };
    struct chain {
        std::vector<run_end> ends;
        std::size_t unasked = 0; // so many of the oldest ends; the newest of them gave `stop`
        std::optional<finding> stop;
        std::size_t common = 0;            // so many of the oldest ends are in both histories
        std::size_t first_void = SIZE_MAX; // that is proved
        std::optional<hlc> stamp;          // as in fork_message::stamps

        // The giver's operation `counter` has that stamp.
        void witness(std::uint64_t counter, hlc at);
    };
    void scan(const object& one);
    [[nodiscard]] static std::optional<fork_point> judge(const chain& one,
                                                         std::optional<std::uint64_t> doubted);

    std::map<replica_id, chain> chains_;
    std::vector<std::pair<chain*, std::size_t>> asked_;
    std::size_t per_origin_ = 1; // points in the next question
    version_vector giver_has_;
};

// Sorts the runs of a log, in order, into what the giver has, what is valid, and what is void.
class log_sorter {
public:
    // `before` covers what is here only as state. With `gives_up`, all that the giver lacks is void.
    log_sorter(fork_points forks, version_vector giver_has, version_vector before, bool gives_up);

    [[nodiscard]] result<void> take(const shared_bytes& run);
    // Its branches lack `member`, `own` and `verdict`.
    [[nodiscard]] set_aside& sorted() { return sorted_; }
    [[nodiscard]] bool has_forks() const { return !forks_.empty(); }
    // How many operations up to `floor` neither the giver nor the log has.
    [[nodiscard]] std::uint64_t lost(const version_vector& floor) const;

private:
    fork_points forks_;
    version_vector seen_;
    bool gives_up_;
    set_aside sorted_;
};

} // namespace weft
