#pragma once
#include "replica/api/deferred_result.hpp" // IWYU pragma: export
#include "replica/api/replica.hpp"

#include <chrono>
#include <string>
#include <utility>

// The common waits as deferred results. The replica must exist when such a wait begins.
namespace weft {

// The timeout of these waits, and of their blocking forms.
inline constexpr std::chrono::milliseconds default_wait_timeout{30'000};

// Until the change is acknowledged at that level: commit::when.
inline deferred_result<void>
acknowledged(commit made, ack_level level = ack_level::disk(),
             std::chrono::milliseconds timeout = default_wait_timeout) {
    return deferred_result<void>(
        [=, made = std::move(made)](auto done) { made.when(level, timeout, std::move(done)); });
}

// Until the state of an area is here: replica::when_synced.
inline deferred_result<void> synced(replica& at, std::string area = "",
                                    std::chrono::milliseconds timeout = default_wait_timeout) {
    return deferred_result<void>([&at, timeout, area = std::move(area)](auto done) {
        at.when_synced(area, timeout, std::move(done));
    });
}

// Until all work of this device or member is uploaded: replica::when_uploaded.
inline deferred_result<pending_status>
uploaded(const replica& at, std::chrono::milliseconds timeout = default_wait_timeout) {
    return deferred_result<pending_status>(
        [&at, timeout](auto done) { at.when_uploaded(timeout.count(), std::move(done)); });
}

// Until this replica has everything that a peer has now, or the other way round: replica::when_peer.
inline deferred_result<void> caught_up(replica& at, std::string peer,
                                       peer_wait what = peer_wait::until_it_gave_all,
                                       std::chrono::milliseconds timeout = default_wait_timeout) {
    return deferred_result<void>([&at, what, timeout, peer = std::move(peer)](auto done) {
        at.when_peer(peer, what, timeout, std::move(done));
    });
}

// Closes the replica, and waits until that is done: replica::close_then.
inline deferred_result<void> closed(replica& at) {
    return deferred_result<void>([&at](auto done) { at.close_then(std::move(done)); });
}

} // namespace weft
