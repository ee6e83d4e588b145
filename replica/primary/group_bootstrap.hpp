#pragma once
#include "election/bootstrap.hpp"
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/known_record.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns this replica's attempt to bootstrap a group of voters, and the caller that waits for it. Decides when
// the attempt has the consents that it needs (election/bootstrap.hpp), and when it fails. Without an attempt
// of its own it decides to which other member's attempt this replica consents.
//
// An attempt succeeds once the group's record is in the replicated data. If a step takes too long, the
// attempt is undone, and the caller's error names the obstacle.
class group_bootstrap {
public:
    group_bootstrap(election_context& context, cluster_view& cluster, raft& own_voter,
                    const known_record& record)
        : context_(context), cluster_(cluster), raft_(own_voter), record_(record) {}

    void start() { started_at_ = context_.now(); }
    // Answers the waiting caller with `closed`.
    void stop();

    // Begins an attempt, or answers why there can be none.
    void enable(enable_called& call);
    void tick(bool vote_file_failed);
    void on_drawn(std::uint64_t number);
    void on_polled(const registration_polled& polled);
    // True if this was the consent with which an attempt of this replica begins.
    [[nodiscard]] bool on_written(const consent_written& written);
    // The leader has tried to write the record into the replicated data. If that ends the attempt well, this
    // gives the callback of its caller, who is not answered yet.
    [[nodiscard]] election_callback on_copied(const result<void>& outcome);

    // Whether this replica has consented to a bootstrap that replaces a lost group. Then it takes no part in
    // that group, which could otherwise elect a second primary.
    [[nodiscard]] bool consented_to_new_group() const;
    // The record from which the first leader of the group that was bootstrapped here begins.
    [[nodiscard]] const primary_record& initial_record() const { return initial_record_; }
    [[nodiscard]] instant deadline() const;

private:
    enum class phase : std::uint8_t {
        beginning,  // its number is drawn, and its own consent is written
        collecting, // it waits for the consents of the others
        created,    // the group exists here, and its record is not in the data yet
    };
    struct attempt {
        consent own;
        primary_settings settings;
        phase reached = phase::beginning;
        instant began;
        instant until;
        std::string obstacle; // why the record could not be written
        election_callback callback;
        std::vector<std::string> away = {}; // members that neither consent nor are linked
    };

    [[nodiscard]] result<void> check_may_begin(const enable_called& call) const;
    void count_consents();
    [[nodiscard]] std::string describe_lacking(const std::vector<std::string>& silent) const;
    void create_group(std::uint64_t term_offset);
    void give_up(result<void> why);
    void end(result<void> outcome);
    [[nodiscard]] bool has_created_group() const {
        return attempt_ && attempt_->reached == phase::created;
    }

    void consent_to_others();
    [[nodiscard]] bool may_consent(const consent& to) const;
    [[nodiscard]] std::set<std::string> lost_initiators(bool initiates) const;

    election_context& context_;
    cluster_view& cluster_;
    raft& raft_;
    const known_record& record_;
    instant started_at_;
    std::optional<attempt> attempt_;
    primary_record initial_record_;
    instant consent_retry_at_; // after a consent could not be written
};

} // namespace weft
