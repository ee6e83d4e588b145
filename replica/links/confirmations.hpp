#pragma once
#include "replica/history/history.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/sessions.hpp"

namespace weft {

// Owns which operations some other full member is known to have on its disk.
//
// An Ack confirms operations. The confirmation outlives its link, and area_set stores it for the next start.
// It is taken back when full members are linked and all of them lack the operation, because the disk that
// confirmed it may be gone.
class confirmations {
public:
    confirmations(const engine_options& options, const history& history,
                  const membership& membership, const sessions& sessions)
        : options_(options), history_(history), membership_(membership), sessions_(sessions) {}

    // What was stored.
    void start(version_vector stored);
    // Follows what the sessions have heard.
    void tick();
    // Only what the open sessions confirm stays.
    void take_back();

    [[nodiscard]] const version_vector& confirmed() const { return confirmed_; }

    // The newest operations of devices that another full member had, and this one lacked, when a channel
    // opened. A revert cannot date those by their arrival. They are stored with the confirmations.
    [[nodiscard]] const version_vector& brought() const { return brought_; }
    void recall_brought(const version_vector& stored) { brought_.join(stored); }

    // How `confirmed` has changed since it was stored, by rising urgency.
    enum class change : std::uint8_t { none, others_confirmed, own_confirmed, taken_back };
    [[nodiscard]] change unstored() const { return unstored_; }
    void on_stored() { unstored_ = change::none; }

private:
    void check_invariants() const;
    void note_brought(const session& s);
    void follow_sessions(version_vector earlier);

    const engine_options& options_;
    const history& history_;
    const membership& membership_;
    const sessions& sessions_;

    version_vector confirmed_;
    version_vector brought_;
    change unstored_ = change::none;
    std::uint64_t followed_news_ = 0;
};

} // namespace weft
