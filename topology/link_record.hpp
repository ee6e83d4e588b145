#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What a member says about another one.
enum class link_state : std::uint8_t {
    none,    // nothing any more: an update removes the statement
    open,    // they have a link, and changes pass
    blocked, // they have a link, but changes do not pass
    stopped, // the peer has stopped cleanly
    lost,    // only in a view: the peer is not reached, but does not count as away yet
};

// One statement of a link_record.
struct stated_link {
    std::string peer;        // its name
    std::uint64_t nonce = 0; // of the peer's process; 0 if that is not known
    link_state state = link_state::open;
    std::uint8_t lag = 0;  // of the peer: 0 is normal, 1 a warning, 2 critical
    bool relays = false;   // the peer states others, too, and records come over this link
    bool is_edge = false;  // the peer is partial or metered, so it usually gets no records
    bool is_older = false; // only passed on: members of 0.6.0 say it of peers of earlier releases
    bool is_unwanted = false; // the plan does not ask this member for the link
    std::uint64_t rules_version =
        0; // of the peer's conflict rules; 0 if it has none, or is not linked

    // Whether the two have a link, working or not.
    [[nodiscard]] bool is_linked() const {
        return state == link_state::open || state == link_state::blocked;
    }
    bool operator==(const stated_link&) const = default;
};

// What a record has gained between two of its numbers.
struct record_update {
    std::uint64_t from =
        0; // the reader needs this number or a later one; 0: it is the whole record
    std::uint64_t number = 0;            // above `from`
    std::vector<stated_link> links = {}; // strictly sorted by peer

    bool operator==(const record_update&) const = default;
};

// The links of one process, under a number that rises with each change. The record remembers when each
// statement changed, so that any holder can send a reader only what the reader lacks.
class link_record {
public:
    // At the origin: states these links, which are strictly sorted by peer. False if nothing changed.
    bool state(const std::vector<stated_link>& links);
    // At the origin: continues above `number`. Readers need the whole record then.
    void skip_past(std::uint64_t number);

    // What `apply` did.
    enum class outcome : std::uint8_t {
        applied,
        known, // it is not newer
        gap,   // it builds on a number that is not here
    };
    // Takes an update from a holder of the same record.
    outcome apply(const record_update& update);
    // For a reader that has the number `has`, which is below number(). 0: it has nothing.
    [[nodiscard]] record_update since(std::uint64_t has) const;

    // 0 until something is stated.
    [[nodiscard]] std::uint64_t number() const { return number_; }
    // Sorted by peer. Recent removals are still there, with the state `none`.
    [[nodiscard]] const std::vector<stated_link>& links() const { return links_; }
    // The link with that process; null if the record states none.
    [[nodiscard]] const stated_link* link_with(std::string_view peer, std::uint64_t nonce) const;
    // Whether it tells a neighbour more than that the two are linked.
    [[nodiscard]] bool states_others() const;

    // Aborts the program if the record is inconsistent.
    void check_invariants() const;

private:
    void merge(const std::vector<stated_link>& changed, std::uint64_t number);

    std::vector<stated_link> links_;
    std::vector<std::uint64_t> changed_at_; // for each of links_: a number
    std::uint64_t number_ = 0;
    std::uint64_t oldest_ = 0; // a reader with a lower number needs the whole record
};

} // namespace weft
