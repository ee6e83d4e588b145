#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "clock/dot.hpp"

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// 64 random bits; names one vote file of one member. A member whose vote file was lost or copied becomes
// another voter. So nobody votes twice in one term.
enum class voter_id : std::uint64_t {};

// A voter, and the member that it belongs to.
struct voter {
    voter_id id{};
    std::string member; // the member's name

    // Orders by id, then by member.
    auto operator<=>(const voter&) const = default;
};

// The place of an entry in the log. The entry with the higher term is newer; in one term, the one with the
// higher index.
struct entry_place {
    std::uint64_t term = 0;
    std::uint64_t index = 0;

    // The newer place is the greater one.
    auto operator<=>(const entry_place&) const = default;
};

// An entry of the Raft log. Each entry states all that the voters agree on, so a voter keeps the newest
// entry and no other.
struct raft_entry {
    entry_place at;
    std::vector<voter> voters;
    std::string content; // not read by Raft: election/primary_record.hpp

    // Whether the entry lists that voter.
    [[nodiscard]] bool has(voter_id id) const;
    // How many of its voters are a majority.
    [[nodiscard]] std::size_t majority() const { return voters.size() / 2 + 1; }
    // Compares all fields.
    bool operator==(const raft_entry&) const = default;
};

// What a voter has on its disk before it answers.
struct hard_state {
    // Names the group of voters: the term in which it was bootstrapped. 0: this is no voter yet.
    std::uint64_t group = 0;
    voter_id self{};
    std::uint64_t term = 0;
    voter_id voted_for{}; // in that term
    raft_entry newest;

    // Compares all fields.
    bool operator==(const hard_state&) const = default;
};

// Whether a member can do the work of the primary.
enum class fitness : std::uint8_t {
    fit,
    doubtful, // it keeps the role, but is not given it while a fit voter can take it
    unfit,    // it also gives the role to a fit voter
};

// The kind of a raft_message.
enum class raft_step : std::uint8_t {
    announce,  // names the sender's voter to a member that may add it to the group
    pre_vote,  // asks whether the receiver would vote for the sender; changes no state
    vote,      // requests the receiver's vote
    append,    // the leader's heartbeat, with the newest entry if the receiver lacks it
    take_over, // the leader asks the receiver to begin an election at once
};

// A request from one voter to another, or the answer to it.
struct raft_message {
    raft_step what{};
    bool answer = false;
    bool granted = false;
    bool handed_over = false; // of a vote: the leader asked for this election
    std::uint64_t group = 0;
    voter_id from{};
    voter_id to{};
    std::uint64_t term = 0;
    entry_place newest;          // the sender's newest entry; of an answer, as it is on its disk
    std::uint64_t committed = 0; // of append: the index up to which entries are committed
    std::uint64_t ping =
        0;       // of append and pre_vote: the sender's clock, which the answer gives back
    bytes entry; // of append: as encode_entry makes it; empty: the receiver has it
    std::vector<voter_id> successors; // of append: who is to lead next, in this order
    dot operation;                    // the sender's own newest operation
    std::uint32_t load = 0; // of the sender: how much of its time the loop is busy, in thousandths
    weft::fitness fitness = {}; // of the sender

    // Compares all fields.
    bool operator==(const raft_message&) const = default;
};

// The bytes of an entry, as an `append` message carries them.
[[nodiscard]] bytes encode_entry(const raft_entry& what);
// Reads what encode_entry wrote. An error if the bytes are damaged.
[[nodiscard]] result<raft_entry> decode_entry(byte_view from);

// The body of a vote file.
[[nodiscard]] bytes encode_hard_state(const hard_state& what);
// Reads what encode_hard_state wrote. An error if the bytes are damaged.
[[nodiscard]] result<hard_state> decode_hard_state(byte_view from);

} // namespace weft
