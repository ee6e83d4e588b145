#include "replica/api/lifetime_token.hpp"

#include <mutex>
#include <vector>

namespace weft {
namespace {

// Each counter has a cache line of its own. A transaction's counter changes with every write, while readers
// look at the replica's counter.
struct alignas(64) lone_counter {
    lifetime_token::counter number{0};
};

struct spare_counters {
    std::mutex lock;
    std::vector<lifetime_token::counter*> all;

    lifetime_token::counter& take() {
        std::lock_guard hold(lock);
        if (all.empty()) return (new lone_counter)->number;
        lifetime_token::counter* last = all.back();
        all.pop_back();
        return *last;
    }
    void give_back(lifetime_token::counter& unused) {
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

lifetime_token::lifetime_token() : counter_(spares().take()) {}

lifetime_token::~lifetime_token() {
    renew();
    spares().give_back(counter_);
}

} // namespace weft
