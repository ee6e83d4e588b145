#include "replica/api/life_mark.hpp"

#include <mutex>
#include <vector>

namespace weft {
namespace {

// Each counter has a cache line of its own. A transaction's counter changes with every write, while readers
// look at the replica's counter.
struct alignas(64) lone_counter {
    life_mark::counter number{0};
};

struct spare_counters {
    std::mutex lock;
    std::vector<life_mark::counter*> all;

    life_mark::counter& take() {
        std::lock_guard hold(lock);
        if (all.empty()) return (new lone_counter)->number;
        life_mark::counter* last = all.back();
        all.pop_back();
        return *last;
    }
    void give_back(life_mark::counter& unused) {
        std::lock_guard hold(lock);
        all.push_back(&unused);
    }
};

// Never destroyed: static replicas end late.
spare_counters& spares() {
    static auto* those = new spare_counters;
    return *those;
}

} // namespace

life_mark::life_mark() : counter_(spares().take()) {}

life_mark::~life_mark() {
    renew();
    spares().give_back(counter_);
}

} // namespace weft
