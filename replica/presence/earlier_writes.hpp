#pragma once
#include "clock/version_vector.hpp"
#include "replica/presence/messages.hpp"
#include "replica/presence/presence.hpp"

#include <deque>
#include <map>
#include <set>
#include <variant>

namespace weft {

// Holds back the messages and steps that came before their senders' earlier writes. Changes wait for the disk
// and take other ways than messages, so messages would mostly be first.
//
//   order   the records of one sender stay in order. Of its steps only the oldest and the newest wait
//   bounds  a record is dropped after limits::earlier_writes_wait_ms, and where all that wait would take more
//           than limits::messages_waiting_bytes_max
class earlier_writes {
public:
    using record = std::variant<std::shared_ptr<const presence_step>,
                                std::shared_ptr<const published_message>>;

    // `applied` is the history's, and outlives this.
    earlier_writes(step_context& step, presence& presence, messages& messages,
                   const version_vector& applied)
        : step_(step), presence_(presence), messages_(messages), applied_(applied) {}

    // Gives a record that came to `presence` or `messages`: at once, or in a later `tend`.
    void take(record what, std::int64_t age_ms, const onward_links& onward);
    void tick();
    [[nodiscard]] instant due() const;
    [[nodiscard]] bool empty() const { return waiting_.empty(); }

    // Whether these own writes are durable. Until then no record that names them may leave: after a crash
    // other writes would get their dots, and a receiver would take those for the awaited ones.
    [[nodiscard]] bool are_durable(const std::vector<earlier_write>& own,
                                   const version_vector& durable);

    // The writes in other areas that the first record of each sender waits for. `revision` grows when there
    // may be new ones.
    [[nodiscard]] std::set<earlier_write> in_other_areas() const;
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    [[nodiscard]] bool may_wait_for_other_areas() const;
    // That area has these operations. UINT64_MAX as counter: this member does not hold the area.
    void has_come(const earlier_write& upto);

private:
    struct waiting_record {
        record what;
        instant made;
        instant came;
        onward_links onward;
    };

    [[nodiscard]] bool is_here(const earlier_write& one) const;
    [[nodiscard]] bool is_ready(const record& what) const;
    void pass(const waiting_record& one);
    void drop(const record& what);

    step_context& step_;
    presence& presence_;
    messages& messages_;
    const version_vector& applied_;

    std::map<std::uint64_t, std::deque<waiting_record>> waiting_; // by the sender's life
    std::size_t bytes_ = 0;
    std::set<earlier_write> own_elsewhere_; // that are not known to be durable
    version_vector elsewhere_; // what other areas are known to have; each area has ids of its own
    std::uint64_t revision_ = 0;
};

} // namespace weft
