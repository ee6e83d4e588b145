#pragma once
#include "replica/difference/difference_join.hpp"
#include "replica/difference/giver.hpp"

#include <optional>
#include <set>

namespace weft {

// Rebuilds the state of a difference_giver from its answers and from an own frozen state. Any own state will
// do; the more the two share, the less travels.
//
//   cost    one pass over the own state for each table, and one at the end
class difference_taker : public sliced_work {
public:
    // A device `takes_any_cluster`: a restore may have renamed that of its members.
    difference_taker(state_image mine, std::uint64_t salt, bool takes_any_cluster = false,
                     const paging& pages = {});

    // Begins to read the answer to the last question.
    void take(bytes answer);
    // These three hold once it is not busy. Without a failure or a further question, the difference is found.
    [[nodiscard]] const std::optional<error>& failure() const { return failure_; }
    [[nodiscard]] const bytes& question() const { return question_; }
    [[nodiscard]] state_difference& found() { return found_; }

private:
    void refuse(const std::string& why);
    void read_block();
    [[nodiscard]] result<void> read_content(difference_block kind, byte_view content);
    [[nodiscard]] bool may_be_equal(const state_entry& mine);
    void compare();
    void choose_question();
    void split();
    void add_documents();
    void verify();
    void take_from_equal(const state_entry& one);

    std::uint64_t salt_;
    state_difference found_;
    struct { // of the states of `found_`
        job_pager theirs, equal, only_mine, only_theirs;
    } pagers_;
    std::optional<version_vector> giver_has_;
    std::uint64_t old_bytes_ = 0; // at the giver
    bool takes_any_cluster_;
    std::size_t raw_bytes_ = 0; // of all answers

    difference_question asked_ = difference_question::table;
    bytes question_;
    bytes answer_;
    byte_reader unread_{{}};
    std::optional<error> failure_;

    lookup_table table_{0};
    std::vector<std::uint64_t> new_names_; // of the giver's new entries, sorted
    std::vector<std::uint64_t> only_mine_; // the hashes that the table has shown
    std::set<std::string> documents_;      // whose creations differ
    byte_writer scratch_;
};

} // namespace weft
