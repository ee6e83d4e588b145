#pragma once
#include "replica/detours/detour_link.hpp"
#include "replica/links/limits.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>

namespace weft {

// A link of this member, and who is at its other end.
struct neighbour_link {
    session_id id{};
    std::string name;
};

// Owns the detours that begin at this member, end here, or pass through. A detour is a chain of *legs*, one
// on each link of its way. A relay joins two legs, and never looks into what they carry. When a leg ends, all
// do. Loop thread only.
class detour_router {
public:
    // What the router knows of its member. None of these calls back into the router.
    class surroundings {
    public:
        virtual void send(session_id over, const detour_frame& frame, bool is_urgent) = 0;
        // The next link on the way. `came_by` is null where the detour begins.
        [[nodiscard]] virtual result<neighbour_link> route(const detour_open& asked,
                                                           const neighbour_link* came_by) = 0;
        // Whether a detour may end here. If so, `adopt` follows.
        [[nodiscard]] virtual result<void> admit(const detour_open& asked) = 0;
        virtual void adopt(const std::string& area, detour_up up, std::unique_ptr<link> end) = 0;

    protected:
        ~surroundings() = default;
    };

    detour_router(std::string self, loop& run, surroundings& around)
        : self_(std::move(self)), run_(run), around_(around) {}
    detour_router(const detour_router&) = delete;
    detour_router& operator=(const detour_router&) = delete;
    ~detour_router();

    // An error if it cannot even begin. A later refusal closes the link that `adopt` gets.
    [[nodiscard]] result<void> open(const detour_end& with, const std::string& area);
    void on_frame(const neighbour_link& from, const detour_frame& frame);
    // Ends the detours on links that are gone.
    void keep_only(const std::function<bool(session_id)>& is_linked);

    [[nodiscard]] std::size_t size() const { return detours_; }
    void check_invariants() const;

private:
    using leg_id =
        std::pair<session_id, std::uint64_t>; // the number is the one that this side sends
    struct leg {
        bool is_urgent = false;
        std::optional<leg_id> onward = {};                      // at a relay
        detour_link* end = nullptr;                             // else this
        std::size_t credit_bytes = limits::detour_credit_bytes; // that the neighbour may still send
        std::uint64_t sent = 0; // the newest detour_frame::sequence in each direction
        std::uint64_t taken = 0;
    };

    [[nodiscard]] result<void> check_room() const;
    [[nodiscard]] result<void> on_open(const neighbour_link& from, leg_id id, detour_open asked);
    [[nodiscard]] leg_id begin_leg(session_id over, const detour_open& asked);
    void add_end(leg_id id, const std::string& area, detour_up up);
    [[nodiscard]] bool pass(leg& in, const detour_data& data);
    [[nodiscard]] bool pass(const leg& in, detour_credit credit);
    void give(leg_id id, detour_credit credit);
    void send(leg_id id, decltype(detour_frame::what) what);
    void keep_in_budget(leg_id grown);
    void close(leg_id id, const error& why, bool tells_neighbour);

    std::string self_;
    loop& run_;
    surroundings& around_;

    std::map<leg_id, leg> legs_;
    std::size_t detours_ = 0;
    std::uint64_t last_number_ = 0;
};

} // namespace weft
