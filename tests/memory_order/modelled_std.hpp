#pragma once
// Puts Relacy's model of C++ memory under weft's own sources, which stay as they are. Inside the namespace
// weft, `std::atomic` and `std::mutex` name the classes of this file. Include it before the tested sources.
#include "base/bytes.hpp"
#include "base/descriptors.hpp"

#include <array>
#include <atomic>
#include <bit>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

// clang-format off
#include <relacy/relacy.hpp>
// clang-format on
#undef new
#undef delete
#undef memory_order_relaxed
#undef memory_order_consume
#undef memory_order_acquire
#undef memory_order_release
#undef memory_order_acq_rel
#undef memory_order_seq_cst

namespace weft::std {
using namespace ::std;

// The strongest order that an operation gets. With a weaker one Relacy must find a fault.
inline memory_order strongest_order = memory_order_seq_cst;

template <class T>
class atomic {
public:
    explicit(false) atomic(T first = {}) { held_.store(bits(first), rl::mo_relaxed, RL_INFO); }

    [[nodiscard]] T load(memory_order order = memory_order_seq_cst) const {
        return T(held_.load(modelled(order, rl::mo_acquire), RL_INFO));
    }
    void store(T next, memory_order order = memory_order_seq_cst) {
        held_.store(bits(next), modelled(order, rl::mo_release), RL_INFO);
    }
    T exchange(T next) { return T(held_.exchange(bits(next), modelled(), RL_INFO)); }
    bool compare_exchange_strong(T& expected, T next) {
        long found = bits(expected);
        bool done = held_.compare_exchange_strong(found, bits(next), modelled(), RL_INFO);
        expected = T(found);
        return done;
    }
    T fetch_add(T more, memory_order order = memory_order_seq_cst) {
        return T(held_.fetch_add(bits(more), modelled(order), RL_INFO));
    }
    T fetch_sub(T less, memory_order order = memory_order_seq_cst) {
        return T(held_.fetch_sub(bits(less), modelled(order), RL_INFO));
    }
    T fetch_or(T more) { return T(held_.fetch_or(bits(more), modelled(), RL_INFO)); }
    void wait(T) const { rl::yield(1, RL_INFO); } // callers look again
    void notify_one() {}

    explicit(false) operator T() const { return load(); }
    atomic& operator=(T next) {
        store(next);
        return *this;
    }
    void operator|=(T more) { fetch_or(more); }

private:
    static long bits(T of) { return static_cast<long>(of); }
    // `pairwise` is what orders this kind of operation between two threads.
    static rl::memory_order modelled(memory_order order = memory_order_seq_cst,
                                     rl::memory_order pairwise = rl::mo_acq_rel) {
        switch (min(order, strongest_order)) {
            case memory_order_relaxed: return rl::mo_relaxed;
            case memory_order_consume:
            case memory_order_acquire: return rl::mo_acquire;
            case memory_order_release: return rl::mo_release;
            case memory_order_acq_rel: return pairwise;
            default: return rl::mo_seq_cst;
        }
    }

    rl::atomic<long> held_;
};

struct mutex {
    void lock() { held.lock(RL_INFO); }
    bool try_lock() { return held.try_lock(RL_INFO); }
    void unlock() { held.unlock(RL_INFO); }

    rl::mutex held;
};

struct condition_variable {
    template <class Until>
    void wait(unique_lock<mutex>& hold, Until until) {
        while (!until()) held.wait(hold.mutex()->held, RL_INFO);
    }
    void notify_one() { held.notify_one(RL_INFO); }

    rl::condition_variable held;
};

} // namespace weft::std
