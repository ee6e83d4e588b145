#pragma once
#include "base/random.hpp"
#include "simulator/time.hpp"
#include "transport/link.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

// How the links of a world behave, drawn once per link from these ranges.
struct sim_network_options {
    std::int64_t latency_us_min = 100; // one way
    std::int64_t latency_us_max = 100;
    std::int64_t jitter_us_max = 0; // on top, per frame; frames never overtake
    std::int64_t bytes_per_ms_min = 100'000;
    std::int64_t bytes_per_ms_max = 100'000;
    std::size_t window_bytes = 256U << 10U; // sent and not yet read: the systems' buffers
    // The share of frames that lose a packet, which is then sent again. Such a frame arrives late, and so do
    // all frames behind it.
    double loss = 0;
    // The share of messages that arrive twice. A Hello never does, because a second one ends a session.
    double duplicates = 0;
};

// What a partition does to a frame that meets it.
enum class sim_partition : std::uint8_t {
    stall, // the frame waits, and the stream goes on when the partition heals
    lose,  // the frame is lost, and its link stays silent in that direction for ever (half-open)
};

// What happens when one host dials another.
enum class sim_reach : std::uint8_t {
    open,    // the dial arrives
    refused, // it fails after a round trip, as at a firewall that rejects it
    silent,  // nothing comes back, as from a radio that is out of range
};

// A network of named hosts in one timeline. `sim:name` is where a host listens.
//
// A link is an ordered stream, so a frame is lost only together with its link: links are cut, fall silent or
// stall. Frames are duplicated and reordered across links. Two dialers may make a link each, and frames of an
// old link may arrive after those of the next one. Single messages may arrive twice, as over a transport that
// sends again.
//
//   queue      a frame counts as queued until it has left at the link's bandwidth. A peer that does not take
//              frames fills the window, then the queue
//   dial       takes a round trip. There is no answer through a partition, or from a host without power
class sim_network {
public:
    // A network without hosts. `all` must outlive it.
    sim_network(sim_timeline& all, random_generator random, sim_network_options options);
    // Drops the frames that would arrive late.
    ~sim_network();
    sim_network(const sim_network&) = delete;
    sim_network& operator=(const sim_network&) = delete;

    // For one process on `host`. `run` outlives what is made here.
    [[nodiscard]] std::unique_ptr<transport> make_transport(std::string host, loop& run);

    // `partition` and `heal` each act on one direction.
    void partition(const std::string& from, const std::string& to, sim_partition how);
    // Ends the partition in that direction.
    void heal(const std::string& from, const std::string& to);
    // Ends all partitions.
    void heal_all();
    // Says whether `from` can dial `to`; at first all can dial all. This is the shape of the network and no
    // fault, so heal_all leaves it. A link carries both directions, whoever has dialed it. When `from` loses
    // its reach, the links that it has dialed are cut (`refused`) or fall silent.
    void set_reach(const std::string& from, const std::string& to, sim_reach how);
    // Ends every link between the two; what is in progress is lost, and both sides are notified.
    void cut(const std::string& a, const std::string& b);
    // Ends every link between the two. `a` is notified at once, and may dial again. Frames that `a` had in
    // progress reach `b` only after `late_ms`; then `b` is notified, too. Frames that `b` sends meanwhile are
    // lost.
    void close_late(const std::string& a, const std::string& b, std::int64_t late_ms);
    // Makes the present links half-open: from now on no frame of `from` reaches `to`, and neither side is
    // notified.
    void silence(const std::string& from, const std::string& to);
    // Limits the bandwidth of every link in one direction; 0 ends that.
    void slow(const std::string& from, const std::string& to, std::int64_t bytes_per_ms);
    // From now on each message arrives once.
    void end_duplicates() { options_.duplicates = 0; }
    // The host's process was killed. If `power_lost`, its peers are not notified that their links ended.
    void host_gone(const std::string& host, bool power_lost);
    // The host has power again, after `host_gone`.
    void host_back(const std::string& host);

    // The latency and the bandwidth of a link.
    struct link_traits {
        std::int64_t latency_us = 0;
        std::int64_t bytes_per_ms = 0;
        std::int64_t bytes_per_s = 0; // on top, for slow lines
        double loss = 0;              // as in the options; the higher one holds
    };
    // If set, it says what the links between two hosts are like. Otherwise that is drawn from the options.
    std::function<link_traits(const std::string& from, const std::string& to)> traits_of;
    // Called for every frame when the receiver gets it.
    std::function<void(const std::string& from, const std::string& to, byte_view body)> on_frame;
    // Called for every dial when it begins.
    std::function<void(const std::string& from, const std::string& to)> on_dial;
    // How many links are open.
    [[nodiscard]] std::size_t links() const;
    // The pairs of hosts with a link that carries frames both ways. Each has the lower name first.
    [[nodiscard]] std::set<std::pair<std::string, std::string>> linked_hosts() const;

private:
    friend class sim_end;
    friend class sim_transport;
    friend class sim_listener;
    struct port;
    struct direction; // from one host to another

    direction& way_of(const std::string& from, const std::string& to);
    void forget_closed();
    template <class F>
    void for_each_end(const std::string& at, const std::string& to, const F& what);

    sim_timeline& all_;
    random_generator random_;
    sim_network_options options_;
    std::map<std::string, std::shared_ptr<port>, std::less<>> ports_;
    std::map<std::pair<std::string, std::string>, direction> ways_;
    std::set<std::string> without_power_;
    std::vector<std::weak_ptr<class sim_end>> ends_; // in the order they were made
};

} // namespace weft
