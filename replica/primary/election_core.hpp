#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/election_events.hpp"
#include "replica/primary/group_bootstrap.hpp"
#include "replica/primary/job_lease.hpp"
#include "replica/primary/known_record.hpp"
#include "replica/primary/leadership.hpp"
#include "replica/primary/primary_callers.hpp"
#include "replica/primary/primary_reporter.hpp"
#include "replica/primary/token_proofs.hpp"
#include "replica/primary/vote_writer.hpp"
#include "replica/primary/voter_links.hpp"

#include <cstdint>
#include <vector>

namespace weft {

// One replica's decisions about the primary: events go in, effects come out. No I/O, no clock, no chance but
// its seed, and no callback is called inside. It owns the replica's voter (election/raft.hpp) and the parts
// around it, and decides in which order they act. replica/runtime/elector performs the effects.
//
//   effects   are performed in order. Some have an immediate reply (election_events.hpp). The reply is the
//             next event, and its effects are performed before the rest
//   rounds    most events begin a round, in which every part acts, in fixed stages. A stage may depend on the
//             effects of the one before. So a step ends after a stage with effects, with resume_election
//   nesting   an effect may cause any event at once. Such an event is handled, but begins no second round
class election_core {
public:
    // `options` are borrowed. `on_disk` is the content of the vote file.
    election_core(const engine_options& options, std::uint64_t seed, hard_state on_disk,
                  instant now);
    election_core(const election_core&) = delete;
    election_core& operator=(const election_core&) = delete;

    [[nodiscard]] std::vector<election_effect> step(election_event happened);
    // After the stop it only answers callers.
    [[nodiscard]] bool stopped() const { return stopped_; }

private:
    // The stages of a round. `flush`, `lead` and `review` repeat while the leader proposes.
    enum class stage : std::uint8_t {
        idle,
        retry,     // write the vote file again after a failure
        bootstrap, // go on with an attempt, or consent to one
        tick,      // give the voter the time, and watch the disk
        flush,     // send and store the voter's output
        lead,      // begin a term, catch up, or poll the links for a review
        review,    // propose what has to change
        copy,      // write the record into the replicated data
        allow,     // start or stop the jobs
        renew,     // renew their lease
        publish,   // publish the status
        reply,     // answer the callers
        sleep,     // set the timer
    };

    void on(election_started& what);
    void on(election_stopped& what);
    void on(election_due& what);
    void on(cluster_changed& what);
    void on(raft_received& what);
    void on(votes_stored& what);
    void on(jobs_updated& what);
    void on(member_awaited& what);
    void on(own_fitness& what);
    void on(enable_called& what);
    void on(request_called& what);
    void on(leave_called& what);
    void on(confirm_called& what);
    void on(note_called& what);
    void on(election_resumed& what);
    void on(number_drawn& what);
    void on(links_polled& what);
    void on(operation_polled& what);
    void on(registration_polled& what);
    void on(consent_written& what);
    void on(record_copied& what);
    void on(request_submitted& what);

    void begin_round();
    void continue_round();
    [[nodiscard]] stage perform(stage current); // returns the next stage
    [[nodiscard]] stage lead();
    void flush();
    void pass_output_on();
    void refresh_record();
    [[nodiscard]] bool is_passive() const;
    [[nodiscard]] bool serves() const { return record_.is_primary() && !catch_up_.is_pending(); }
    void set_timer();

    election_context context_;
    cluster_view cluster_;
    raft raft_;
    known_record record_{context_, cluster_, raft_};
    voter_links links_{context_, cluster_, raft_};
    vote_writer votes_{context_, raft_};
    group_bootstrap bootstrap_{context_, cluster_, raft_, record_};
    job_lease jobs_{context_, raft_, record_};
    catch_up catch_up_{context_, cluster_, raft_};
    handover handover_{context_, raft_, record_, jobs_};
    leadership leader_{context_, cluster_, raft_, record_, links_, jobs_, catch_up_, handover_};
    primary_callers callers_{context_, cluster_, raft_, record_};
    token_proofs proofs_{context_, raft_};
    primary_reporter reporter_{context_, cluster_, raft_, record_, catch_up_};

    stage next_stage_ = stage::idle;
    raft::output output_; // taken from the voter; it waits for operation_polled
    bool closes_ = false; // no job starts any more
    bool stopped_ = false;
};

} // namespace weft
