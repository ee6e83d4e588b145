#pragma once
#include "recovery/archive/archive_worker.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace weft {

class engine_port;

// The objects that say who holds the lease. Release 0.1.0 ignores them.
inline constexpr std::string_view leases_prefix = "turns/";

struct lease_claim {
    std::uint64_t number = 0; // 0: nobody has the lease
    std::string holder = {};  // the member, and what tells its processes apart

    bool operator==(const lease_claim&) const = default;
};

// Decides which member makes a backup that all of them find due. They agree through the archive, which each
// of them reaches even when they do not reach each other. No wall clock ends a lease: the holder renews its
// claim regularly, and another member takes over if that stops for a while. Loop thread only.
class backup_lease : public std::enable_shared_from_this<backup_lease> {
public:
    backup_lease(const std::shared_ptr<engine_port>& from, std::string url, store_options how);

    // Calls `done` once with whether this member has the lease, unless this object or the replica is gone.
    // With the lease, check again that a backup is due: the last holder may just have made it. One call at a
    // time.
    //
    //   errors   of the store, and of repository::open: nothing is written where the archive is gone
    void ask(std::function<void(const result<bool>&)> done);
    // The replica closes, and a backup that is made twice costs less than none. So nobody is waited for.
    void hurry(engine_port& engine);
    // The backup is there, or is not due any more.
    void end();
    // This member could not make the backup. Others may try after a while, and this member after them.
    void give_up();
    [[nodiscard]] bool is_here() const { return here_; }

private:
    using claim = lease_claim;
    using step = void (backup_lease::*)(engine_port&);

    static result<claim> read(object_store& store);
    static result<bool> write(object_store& store, const claim& next);
    static result<void> remove_before(object_store& store, std::uint64_t number);

    void later(engine_port& engine, std::int64_t ms, step what);
    void answer(const result<bool>& has_lease);

    void read_claim(engine_port& engine);
    void found(engine_port& engine, const result<claim>& newest);
    [[nodiscard]] bool is_free(engine_port& engine, const claim& newest);
    void wrote(engine_port& engine, const result<bool>& first);
    void renew(engine_port& engine);
    void renewed(engine_port& engine, const result<bool>& still_here);

    std::weak_ptr<engine_port> engine_;
    archive_worker archive_;
    const std::string self_; // as a holder
    std::unique_ptr<timer> timer_;
    step next_ = nullptr; // when the timer fires
    std::function<void(const result<bool>&)> done_;
    std::optional<std::pair<claim, instant>>
        watched_;                // another holder's, and since when it is the newest
    bool claim_written_ = false; // a claim, which may have been overwritten
    bool here_ = false;
    bool is_settling_ = false;
    bool hurries_ = false;
};

} // namespace weft
