#pragma once
#include "replica/api/named_job.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

// Who runs a named job: the rule of replica::once and of 'weft primary run --job'. The source is
// named_job.cpp.
namespace weft {

// invalid_argument unless the name is UTF-8 of 1 to limits::field_bytes_max bytes.
[[nodiscard]] result<void> check_job_name(const std::string& name);

// Makes a runner known to the member, by an id that it has drawn. Call the result when the runner leaves. If
// its job has not come to its end then, it counts as interrupted.
[[nodiscard]] std::function<void()> add_job_runner(replica& at, const std::string& name,
                                                   const std::string& runner);

// A runner asks whether it may begin. With a status it reports that the job has ended.
struct job_claim {
    std::string name;
    std::string runner;
    std::uint64_t fencing_token = 0; // of this primary; 0: the runner only asks for the job's state
    bool at_most_once = false;
    std::optional<std::int32_t> status = {};
};

struct job_verdict {
    std::optional<named_job> job; // as it was before the claim
    bool runs = false;            // somebody runs it
    bool begins = false;          // the runner is to begin now
    bool again = false;           // with `begins`: an earlier try was interrupted
};

// Calls `done` once every later primary will know what the claim has changed; at once if that is nothing.
void claim_named_job(replica& at, const job_claim& asked,
                     const std::function<void(result<job_verdict>)>& done);

} // namespace weft
