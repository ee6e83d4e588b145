#pragma once
#include "election/bootstrap.hpp"
#include "election/primary_record.hpp"
#include "replica/state/keyspace.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace weft {

// Under primary_key the replicated data holds the record that the newest primary wrote, and the requests of
// members. Of concurrent records the one with the newest entry wins, whatever the clocks say.
[[nodiscard]] primary_record read_primary(const keyspace& state);

// A request to the primary, made at any member. It is void once another member is the primary.
struct primary_request {
    std::uint64_t token = 0; // of the primary that is asked
    std::string to;          // the member that it hands the role to; empty: nobody
    std::int64_t drain_ms = 0;
    std::optional<primary_settings> settings; // that hold from then on
    bool off = false;                         // there is to be no primary any more
    std::string runbook;                      // that the primary is to work through

    bool operator==(const primary_request&) const = default;
};
// The requests, by the name of the member that made each.
[[nodiscard]] std::map<std::string, primary_request> read_primary_requests(const keyspace& state);
[[nodiscard]] std::string encode_primary_request(const primary_request& what);

// Each member's consent to the bootstrap of a group of voters.
[[nodiscard]] consents read_consents(const keyspace& state);
[[nodiscard]] std::string encode_consent(const consent& what);

inline constexpr const char* record_of_primary = "record";
inline constexpr const char* consents_of_members = "consents";
inline constexpr const char* requests_of_members = "wishes";

} // namespace weft
