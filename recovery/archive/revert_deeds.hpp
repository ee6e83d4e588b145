#pragma once
#include "recovery/archive/revert.hpp"
#include "replica/state/change.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// Sums up for people what members did to some keys. Changes are given in the order of a log.
class deed_list {
public:
    void note(const std::string& member, replica_id origin, const change_view& change,
              const std::function<bool(std::string_view key)>& is_wanted);
    [[nodiscard]] std::vector<revert_deed> take() { return std::move(all_); }

private:
    void add(const std::string& member, bool deleted, std::uint64_t keys, dot change,
             std::uint64_t at_ms);

    std::vector<revert_deed> all_;
    std::map<std::pair<std::string, bool>, std::size_t> newest_; // of each member, and kind
};

// Notes the change at those of the `keys`, which are sorted, that it wrote.
void note_writer(std::vector<reverted_key>& keys, const std::string& member, replica_id origin,
                 const change_view& change);

// Dates the runs of devices, whose stamps are not believed, by the marks of this replica.
class arrival_times {
public:
    // When the run before that index was here. It may have come up to a mark's interval earlier.
    [[nodiscard]] hlc of_run_before(log_index end, engine_port& engine);

private:
    log_index from_{}; // the runs before `until_`, from this one on, were here at `had_`
    log_index until_{};
    hlc had_;
};

// Gives `take` those changes of some runs of the log, from `at` on, that `after` lacks. It returns where the
// next call goes on.
[[nodiscard]] result<log_index> read_logged_changes(
    engine_port& engine, log_index at, const version_vector& after, arrival_times& arrivals,
    const std::function<void(const std::string& member, replica_id, const change_view&)>& take);

} // namespace weft
