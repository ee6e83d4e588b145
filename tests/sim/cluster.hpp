#pragma once
#include "tests/sim/checkers.hpp"

#include <array>
#include <map>
#include <string>

namespace weft::sim {

using cluster_options = simulation_options;

// A simulation with the checkers that watch all of it.
class cluster : public simulation {
public:
    explicit cluster(cluster_options options);
    ~cluster();
    cluster(const cluster&) = delete;
    cluster& operator=(const cluster&) = delete;

    // A host that listens at `sim:name` and dials `peers`, by name. Not started yet.
    host& add(const std::string& name, const std::vector<std::string>& peers,
              sync_policy sync = sync_policy::commit);

    [[nodiscard]] dot_checker& dots() { return dots_; }
    [[nodiscard]] durability_checker& durability() { return durability_; }
    // All that the checkers say at a quiet point; all hosts are up.
    [[nodiscard]] problems check();
    // What is wrong with the audit trail of a host that is up; nothing if it says itself that it is damaged.
    [[nodiscard]] problems check_trail(host& of);

private:
    void watch(const std::string& from, const std::string& to, byte_view body);
    void watch_pieces(const std::string& from, const std::string& to, byte_view body);

    std::array<std::uint64_t, 1024> watched_{}; // hashes of frames, each with who sent it
    // The frames that came in pieces, by id. A later link may go on with one.
    std::map<std::uint32_t, bytes> in_pieces_;
    dot_checker dots_;
    durability_checker durability_;
    problems wrong_frames_;
};

} // namespace weft::sim
