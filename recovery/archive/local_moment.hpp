#pragma once
#include "recovery/archive/rebuild.hpp"
#include "recovery/archive/revert_deeds.hpp"
#include "replica/member/engine_port.hpp"

#include <functional>
#include <memory>

namespace weft {

// Finds out from a running replica's own marks and log what a moment was, a piece of the log in each task
// of the loop. Loop thread only.
//
//   a time      what this replica had then, and changes of others that are stamped up to then and came here
//               later, if their causes belong to the moment, too. contacts.hpp says which stamps are
//               believed
//   not_found   the marks or the log do not reach back so far, or only an archive knows that moment
class local_moment : public std::enable_shared_from_this<local_moment> {
public:
    local_moment(const std::shared_ptr<engine_port>& from, wanted_moment wanted, key_filter keys)
        : engine_(from), wanted_(std::move(wanted)), keys_(std::move(keys)) {}

    using callback = std::function<void(result<moment>)>;
    // `done` is called once, perhaps before this returns, unless this or the replica goes before.
    void find(callback done);
    // Of each device, its last run with one of the `keys` that came after the time, and whose stamp does not
    // confirm that it was made after the time. A distant member may have had that run in time.
    [[nodiscard]] const version_vector& misdated() const { return misdated_; }

private:
    // Gives each run of the log from `at_` on to `take`, until that says true or the log ends; then `done_`.
    void scan(std::function<result<bool>(const run_header&, const shared_bytes&)> take,
              bool must_end);
    void refuse_before_state(engine_port& engine);
    void find_time(engine_port& engine, std::uint64_t wall_ms);
    [[nodiscard]] bool writes_keys(const shared_bytes& run) const;
    [[nodiscard]] bool came_when_stamped(const run_header& header);
    [[nodiscard]] result<void> add_mark_before(dot operation);
    void find_change(engine_port& engine, dot operation);

    std::weak_ptr<engine_port> engine_;
    wanted_moment wanted_;
    key_filter keys_; // for `misdated`
    callback done_;
    log_index at_{};
    version_vector misdated_;
    arrival_times arrivals_;
    moment found_;
};

} // namespace weft
