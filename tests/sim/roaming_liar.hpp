#pragma once
#include "tests/sim/checkers.hpp"
#include "tests/sim/lying_device.hpp"

#include <set>

namespace weft::sim {

// The liar of a device_world. It links with each member that serves devices, and sends made-up runs, claims
// about its history, and frames that it has overheard. It looks into the members, so that its runs fit.
class roaming_liar {
public:
    static constexpr std::string_view own_area = "wild";
    static constexpr std::array<std::string_view, 3> readable{own_area, "prices", "shared"};

    // No frame to it may have one of the `secrets`.
    roaming_liar(simulation& world, const std::string& invitation,
                 const std::vector<host*>& members, std::vector<std::string> secrets);

    // Takes each frame of the network.
    void on_frame(const std::string& to, byte_view body);
    // Lets some time pass.
    void lie();
    [[nodiscard]] const problems& leaks() const { return leaks_; }

private:
    struct line {
        host* member;
        std::unique_ptr<lying_device> voice;
        std::set<std::string> open = {};
    };

    [[nodiscard]] std::uint64_t below(std::uint64_t end) { return world_.random().below(end); }
    [[nodiscard]] std::string any_area();
    [[nodiscard]] bool has_secret(byte_view data) const;
    [[nodiscard]] bytes bent(bytes data);
    [[nodiscard]] bool enter(line& to, const std::string& area);
    [[nodiscard]] std::vector<origin_state> claimed_heads(line& to, const std::string& area);
    void send_run(line& to, const std::string& area);
    void send_claim(line& to, const std::string& area);
    void send_overheard(line& to, const std::string& area);
    void check_heard(line& from);

    simulation& world_;
    std::vector<line> lines_;
    std::vector<std::string> secrets_;
    std::vector<bytes> overheard_;
    replica_id id_{101};
    problems leaks_;
};

} // namespace weft::sim
