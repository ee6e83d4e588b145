#pragma once
#include "base/codec.hpp"
#include "election/hard_state.hpp"
#include "election/primary_settings.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A transfer of the role that the leader has refused or given up.
struct failed_transfer {
    std::uint64_t number = 0; // counts them; 0: there was none
    std::string to;
    std::string why;

    bool operator==(const failed_transfer&) const = default;
};

// What the voters agree on: the content of a Raft entry. The primary also writes a copy into the replicated
// data. From that every member knows the highest token, and which members are to vote: the plan links these
// directly.
struct primary_record {
    std::uint64_t group = 0;         // as in hard_state; 0: there never was one
    entry_place at;                  // the place of the entry; only in the replicated copy
    std::vector<std::string> wanted; // members that are to vote, best first
    std::vector<std::string> voting; // members that do vote; only in the replicated copy
    std::string holder;              // the primary; empty: nobody is
    std::string region;              // of the last primary
    std::uint64_t token = 0;         // the term in which the last primary was elected
    std::uint64_t since_ms = 0;
    std::string why;       // why the holder is the primary, or why nobody is
    std::string next;      // the member that was named as the next primary
    bool released = false; // the last primary's jobs have ended
    bool off = false;      // no primary is wanted any more
    primary_settings settings;
    // How long jobs of a lost primary may go on: the longest time of all settings that it may have had.
    std::int64_t runs_on_ms = 0;
    std::vector<failover> past;  // newest first
    std::uint64_t elections = 0; // how often a member became the primary
    // The runbook that the primary works through, or worked through last, with its progress.
    std::string runbook;
    bool runbook_runs = false;
    failed_transfer failed; // the last one, for the member that has asked for it

    bool operator==(const primary_record&) const = default;
};

void write_settings(byte_writer& out, const primary_settings& what);
[[nodiscard]] primary_settings read_settings(byte_reader& in);

[[nodiscard]] std::string encode_record(const primary_record& what);
// Later releases may add fields at the end.
[[nodiscard]] result<primary_record> decode_record(std::string_view from);

} // namespace weft
