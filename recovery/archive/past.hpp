#pragma once
#include "replica/state/state_image.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace weft {

// A state as it was at some moment, built from an older state and runs, outside of any replica. Each change
// is applied whole, and behind its causes.
//
//   errors   log_damaged, dot_reused: the runs are damaged, or do not continue the state
class past {
public:
    // Gives the run that holds the operation; nothing if there is none.
    using run_source = std::function<result<std::optional<shared_bytes>>(dot operation)>;

    // If `wanted` is given, only those keys are built, and the digest is meaningless.
    explicit past(state_image from, key_filter wanted = {}, paging pages = {});

    // Applies all changes up to that vector. not_found names an operation that `runs` lacks. invalid_argument
    // if the vector ends inside a change, or lacks a cause.
    [[nodiscard]] result<void> go_to(const version_vector& upto, const run_source& runs);
    // Like go_to, but stops without an error at what is missing, lacks a cause, or is of
    // another history.
    [[nodiscard]] result<void> go_towards(const version_vector& upto, const run_source& runs);
    // Applies the changes of one run up to that vector. Their causes must be applied: pass runs in log order.
    [[nodiscard]] result<void> take(const shared_bytes& run, const version_vector& upto);

    // The operations that the state has.
    [[nodiscard]] const version_vector& applied() const { return applied_; }
    // The digest of the state.
    [[nodiscard]] const state_digest& digest() const { return image_.objects.digest(); }
    // The state.
    [[nodiscard]] const keyspace& objects() const { return image_.objects; }
    // How many changes were applied.
    [[nodiscard]] std::uint64_t changes() const { return changes_; }
    // The newest stamp in the state.
    [[nodiscard]] hlc newest() const { return newest_; }

    // Takes the state, with a header that fits it. This must be the last call.
    [[nodiscard]] state_image take_image();

private:
    struct reader { // of one origin
        shared_bytes bytes;
        std::unique_ptr<decoded_run> run;
        std::size_t next = 0; // of its changes
        bool begun = false;   // one of them was applied here
    };
    struct waiter {
        std::uint64_t counter = 0;
        replica_id origin{};
    };

    result<void> open(reader& into, replica_id origin, shared_bytes run);
    result<void> follow(replica_id origin, const version_vector& upto, const run_source& runs);
    void apply(reader& from, const change_view& change);
    [[nodiscard]] image_origin& origin_of(replica_id id);
    [[nodiscard]] error why_stuck(const version_vector& upto) const;

    state_image image_;
    job_pager pager_;
    key_filter wanted_;
    version_vector applied_;
    std::map<replica_id, reader> readers_;
    std::vector<replica_id> ready_;               // origins to go on with
    std::multimap<replica_id, waiter> waiting_;   // by the origin whose operation they need
    std::map<replica_id, std::uint64_t> missing_; // operations that no run holds
    std::optional<error> forked_;                 // the first run that does not continue the state
    std::uint64_t changes_ = 0;
    hlc newest_;
};

} // namespace weft
