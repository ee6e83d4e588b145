#pragma once
#include "node/drill/real_cluster.hpp"
#include "recovery/open_replica.hpp"
#include "server/http/server.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// A member of a drill's copy, with a control socket for the runbook's commands.
class played_member {
public:
    played_member(real_member of, std::string directory)
        : real(std::move(of)), dir(std::move(directory)) {}
    ~played_member() { close(); }
    played_member(const played_member&) = delete;
    played_member& operator=(const played_member&) = delete;

    [[nodiscard]] result<void> open(replica_options options, const dr_settings& dr);
    // A job of the primary that only waits. It stands for those of the real member.
    [[nodiscard]] result<void> add_job(bool fenced);
    [[nodiscard]] bool job_runs() const { return job_runs_; }
    // As if its machine were gone.
    void lose();
    [[nodiscard]] bool runs() const { return node_.has_value(); }
    [[nodiscard]] replica& at() const { return **node_; }

    real_member real;
    std::string dir;

private:
    void close();

    std::optional<durable_replica> node_;
    std::unique_ptr<health> health_;
    std::unique_ptr<api> routes_;
    std::unique_ptr<http_server> server_;
    std::atomic<bool> job_runs_{false};
    std::optional<primary_task> job_;
};

// The members of a drill. They live in this process as a cluster of their own, and know no real address.
class cluster_copy {
public:
    static constexpr std::chrono::seconds patience{60}; // for each awaited state
    [[nodiscard]] static bool wait(const std::function<bool()>& reached,
                                   std::chrono::seconds most = patience);

    // Chooses whom to play: all of a small cluster. Otherwise the voters, a full and a partial member of
    // each region, and those whose names are in `text`. The first is a full member.
    void cast(const real_cluster& real, const std::string& folder, const std::string& text);
    // The first member's directory must hold the data. Ends with the real plan, voters and primary.
    [[nodiscard]] result<void> start(const real_cluster& real, const encryption_key& key);
    // Stops these members.
    [[nodiscard]] result<void> lose(const std::function<bool(const real_member&)>& is_lost);

    // The running member that is fittest to be the primary; null if no full member runs.
    [[nodiscard]] played_member* survivor();
    [[nodiscard]] bool has_primary() const;
    [[nodiscard]] bool job_runs() const;
    // Whether the members that run have equal states of the common area.
    [[nodiscard]] bool is_equal() const;

    std::list<played_member> members;

private:
    [[nodiscard]] bool has_all_areas() const;
    [[nodiscard]] result<void> elect(const real_cluster& real);

    std::vector<std::string> kept_from_voting_;
};

} // namespace weft
