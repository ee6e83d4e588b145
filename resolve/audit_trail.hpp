#pragma once
#include "resolve/resolver.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weft {

// A value as the trail keeps it. Of a large text, binary or JSON value it keeps only the XXH3-128 and the
// size. Two kinds of value could not be decoded again, and no write or resolver may produce them. The trail
// keeps them in another form: absent as null, and text that is not UTF-8 as bytes.
struct audited_value {
    value content;                  // the value, or the 16 bytes of its hash
    std::uint64_t hashed_bytes = 0; // how large the value was; 0: it was not hashed

    bool operator==(const audited_value&) const = default;
};
// The form in which the trail keeps `content`.
[[nodiscard]] audited_value audited(const value& content);

// A sibling of a conflict, as the trail keeps it.
struct audited_sibling {
    dot at;
    hlc stamp;
    std::string member;
    std::optional<audited_value> content; // nothing: a remove that is kept

    bool operator==(const audited_sibling&) const = default;
};

// What came of a conflict. The numbers are part of the format.
enum class audit_outcome : std::uint8_t {
    resolved = 1, // by a rule
    waits = 2,    // for a person
    settled = 3,  // by a later write
};
[[nodiscard]] std::string_view to_string(audit_outcome outcome);

// One decision about one conflict, as one replica came to know it. Which conflicts a replica meets depends on
// the order in which changes arrive. So the trails of two replicas may differ. They agree on the conflicts
// that are still open, except on how far a bound is exceeded: an entry names the concurrent writes, not what
// they added later.
struct audit_entry {
    // A hash of the path, kind, type, siblings' dots, rules, outcome and resolution.
    std::array<std::uint64_t, 2> id{};
    conflict_kind kind{};
    std::vector<std::string> path;
    type_id type;
    std::vector<audited_sibling> siblings; // the first limits::audit_siblings_max of them
    std::uint64_t siblings_left_out = 0;   // how many more there were
    std::uint64_t rules_version = 0;
    audit_outcome outcome{};
    std::string strategy; // which decided; for a settled conflict one of the names below
    std::vector<audited_value> result; // what readers get from then on; empty: nothing
    std::vector<std::string> failed;   // strategies that could not decide, and why
    std::string who;                   // the person who settled it, as the resolution says
    replica_id replica{};              // the replica that recorded this entry
    std::string member;                // the name of that replica
    hlc at;                            // its clock at that time
    log_index run{}; // the run of its log that led to the decision: the same conflict may come back

    bool operator==(const audit_entry&) const = default;
};

// How a conflict is settled.
inline constexpr std::string_view settled_by_person = "manual";
// By a later write that has seen all siblings.
inline constexpr std::string_view settled_by_write = "overwritten";
// By the state that a peer sent; whose write it was is not known.
inline constexpr std::string_view settled_within_state = "state_transfer";
// By other rules, under which it is no conflict.
inline constexpr std::string_view settled_by_new_rules = "new_rules";

// The strategy of an entry about a write that a removed document took along.
inline constexpr std::string_view dropped_by_remove = "remove_wins";

// The next three functions make an entry, without the recording replica and the time. audit_of is for a
// decision of the rules.
[[nodiscard]] audit_entry audit_of(const conflict& what, const decision& made,
                                   std::uint64_t rules_version);
// For a conflict that is settled by nobody in particular. `read` is what readers get then.
[[nodiscard]] audit_entry audit_of_settled(const conflict& was, const reading& read,
                                           std::string_view strategy, std::uint64_t rules_version);
// For a conflict that a person settled, by the operation `by`.
[[nodiscard]] audit_entry audit_of_resolution(const conflict& was, const reading& read,
                                              std::string who, dot by, std::uint64_t rules_version);

// Appends an entry in the form that decode_audit_entry reads.
void encode(byte_writer& out, const audit_entry& entry);
[[nodiscard]] audit_entry decode_audit_entry(byte_reader& in);

// Which entries are wanted. A field that is left empty matches every entry.
struct audit_query {
    std::string key = {};
    std::string prefix = {};   // of the key
    std::string strategy = {}; // "priority" finds "priority(berlin)", too
    std::string replica = {};  // who wrote one of the siblings: a name or a replica id
    hlc since = {};
    hlc until = {UINT64_MAX};
    std::uint64_t from = 0; // the `next` of the page before
    std::size_t entries_max = 1'000;

    // Whether the entry passes all filters. `from` and `entries_max` do not count here.
    [[nodiscard]] bool matches(const audit_entry& entry) const;
};
// One answer to an audit_query. To go on, ask again with `next` as `from`.
struct audit_page {
    std::vector<audit_entry> entries;  // oldest first
    std::optional<std::uint64_t> next; // there may be more
    std::vector<error> damaged;        // what could not be read, by file and offset
};

// Where decisions are kept. recovery/disk/audit_log keeps them on a disk. Loop thread only.
class audit_trail {
public:
    virtual ~audit_trail() = default;

    // Removes each entry from the front of `entries` when it is written. After an error the rest can be tried
    // again. Written entries survive the end of the process, but not yet a power cut.
    [[nodiscard]] virtual result<void> append(std::vector<audit_entry>& entries) = 0;
    // Makes everything appended so far durable; `done` is called once, on the loop.
    virtual void sync_later(std::function<void(result<void>)> done) = 0;
    // A page of the entries that match. Each call looks at a bounded part of the trail, so a page may be
    // empty and still have a `next`.
    [[nodiscard]] virtual result<audit_page> find(const audit_query& asked) = 0;
    [[nodiscard]] virtual std::uint64_t size_bytes() const = 0; // from any thread
    // Ends what the trail does by itself. After this the loop may be destroyed before the trail.
    virtual void stop() = 0;
    // As `sync_later`, but blocks. The default has nothing to sync.
    [[nodiscard]] virtual result<void> sync_now() { return {}; }
};

} // namespace weft
