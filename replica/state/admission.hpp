#pragma once
#include "replica/state/change_codec.hpp"
#include "replica/state/keyspace.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

// Which runs of a device a member may take. An admitted run can be applied, saved, read again and reverted,
// and harms no other area. docs/internals/protocol.md, "Admission".
namespace weft {

enum class admission_rule : std::uint8_t {
    own_id,          // the run's id is new, or is the device's
    own_predecessor, // the id that it follows is nobody else's
    id_quota,        // a new id is within the device's quota
    id_table,        // and leaves room for the ids of members
    chain,           // the run is the next one of its id
    one_area,        // it is no part of a change in several areas
    size,            // operations and bytes
    decodes,
    causes,  // all are here
    removes, // of one object
    bounded_counter,
    reserved_key,
    start_marks, // are the device's own, and stay
    seen_resets, // a reset takes only increments that the run has seen
    own_forget,
    valid_content, // names and values that an application could write
};

// What the rules have to know of an area.
struct admission_view {
    std::string_view device; // the name of its replica, as its token proves
    std::uint64_t ids_max = 0;
    const keyspace& state;
    const version_vector& applied;
    std::function<std::string(replica_id)> member_of; // empty for an id that is not known
    // Of the run's id: the hash of its newest run here, and what that run had seen.
    run_hash last{};
    const version_vector& seen;
};

struct broken_rule {
    admission_rule rule{};
    error why; // for the device, so it names nothing outside the area
};

struct admission {
    std::vector<broken_rule> broken; // each rule once at most
    // Null if the run is too large, or does not decode. It borrows the run's bytes.
    std::unique_ptr<decoded_run> run;
    dot missing = {}; // with a broken rule `causes`: one of them

    [[nodiscard]] bool is_admitted() const { return broken.empty(); }
    [[nodiscard]] bool breaks(admission_rule rule) const;
};

// Judges a run by all rules, and changes nothing. Grants, and quotas of bytes, are the caller's business.
[[nodiscard]] admission admit(const run_header& header, byte_view run, const admission_view& here);

// What a run asks of a member's quotas and memory.
struct run_demand {
    bool adds = false; // it has more than removals
    std::uint64_t memory_bytes =
        0; // an estimate from above: for the state, and to tell subscribers
    std::uint64_t attached_bytes = 0; // of the attachments that it adds to `state`
};
[[nodiscard]] run_demand demand_of(const decoded_run& run, const keyspace& state);

// Counts the removes of a run or a change against limits::device_removes_max.
class remove_count {
public:
    // over_limit if `op` is a remove too many.
    [[nodiscard]] result<void> add(const operation& op);
    [[nodiscard]] bool empty() const { return by_place_.empty(); }
    void clear() { by_place_.clear(); }

private:
    std::map<run_hash, unsigned> by_place_;
};

} // namespace weft
