#pragma once
#include "base/random.hpp"
#include "recovery/archive/archiver.hpp"
#include "recovery/stores/object_store.hpp"
#include "simulator/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace weft::sim {

// A worker that does jobs one after the other. It waits before each job and again before the answer; `ms`
// gives each waiting time. A job that waits is done even if its process dies meanwhile, like a request that
// is on its way.
[[nodiscard]] std::unique_ptr<worker> make_late_worker(sim_timeline& all, loop& run,
                                                       std::function<std::int64_t()> ms);

// A store of objects outside of all simulated machines. Tests make it fail, slow or unreachable.
class store_contents {
public:
    // An empty store. Its faults and delays are drawn from `seed`.
    store_contents(sim_timeline& all, std::uint64_t seed) : all_(all), random_(seed) {}

    std::map<std::string, bytes> objects;
    // The share of calls that fail. Half of the failing puts and removes take effect all the same.
    double failing = 0;
    bool unreachable = false; // all calls fail, and change nothing
    std::int64_t slow_ms = 5; // the longest wait before a job, and before its answer
    // For so long after a put, only the writer sees the object. Meanwhile another writer may put the same
    // name, and is also notified that it was the first. The later put stays.
    std::int64_t unseen_ms = 0;

    std::uint64_t changes = 0; // how many calls wanted to change something
    // Once `changes` has reached this number, all calls fail, as if the caller had died there.
    std::uint64_t ends_at = UINT64_MAX;

    // Opens the store for one user. This object must outlive the result.
    [[nodiscard]] std::unique_ptr<object_store> open();
    // How the replicas of hosts reach this store (host::set_archive).
    [[nodiscard]] archive_environment environment();

private:
    friend class store_view;
    sim_timeline& all_;
    random_generator random_;
    struct writing {
        instant at;
        const void* by = nullptr;
    };
    std::map<std::string, writing, std::less<>> written_;
};

} // namespace weft::sim
