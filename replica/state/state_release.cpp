#include "replica/state/state_release.hpp"

#include <memory>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t entries_per_task = 4'000;

void release_some(loop& event_loop, const std::shared_ptr<keyspace>& old) {
    if (old->release(entries_per_task)) return;
    event_loop.post([&event_loop, old] { release_some(event_loop, old); });
}

} // namespace

void release_later(loop& event_loop, keyspace old) {
    release_some(event_loop, std::make_shared<keyspace>(std::move(old)));
}

} // namespace weft
