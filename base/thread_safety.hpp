#pragma once
#include <condition_variable>
#include <mutex>

// Annotations for clang's -Wthread-safety, which checks that guarded data is used only with its lock held.
// For other compilers they are empty.
#if defined(__clang__)
#define WEFT_THREAD_ANNOTATION(what) __attribute__((what))
#else
#define WEFT_THREAD_ANNOTATION(what)
#endif

// On a class: it is a lock, or it holds a lock for as long as it lives.
#define WEFT_CAPABILITY(kind) WEFT_THREAD_ANNOTATION(capability(kind))
#define WEFT_SCOPED_CAPABILITY WEFT_THREAD_ANNOTATION(scoped_lockable)
// On a data member: the lock that guards it.
#define WEFT_GUARDED_BY(lock) WEFT_THREAD_ANNOTATION(guarded_by(lock))
// On a function: it takes the lock, gives it back, needs it held, or must be called without it.
#define WEFT_ACQUIRE(...) WEFT_THREAD_ANNOTATION(acquire_capability(__VA_ARGS__))
#define WEFT_RELEASE(...) WEFT_THREAD_ANNOTATION(release_capability(__VA_ARGS__))
#define WEFT_REQUIRES(...) WEFT_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
#define WEFT_EXCLUDES(...) WEFT_THREAD_ANNOTATION(locks_excluded(__VA_ARGS__))
// On a function whose locking the analysis cannot follow. A comment says why.
#define WEFT_NO_THREAD_SAFETY_ANALYSIS WEFT_THREAD_ANNOTATION(no_thread_safety_analysis)

namespace weft {

// A std::mutex that the analysis knows: that of libstdc++ has no annotations. Lock it with mutex_lock.
class WEFT_CAPABILITY("mutex") checked_mutex {
    friend class mutex_lock;
    std::mutex mutex_;
};

// Holds a checked_mutex, as std::unique_lock does.
class WEFT_SCOPED_CAPABILITY mutex_lock {
public:
    explicit mutex_lock(checked_mutex& of) WEFT_ACQUIRE(of) : lock_(of.mutex_) {}
    ~mutex_lock() WEFT_RELEASE() {
    } // NOLINT(modernize-use-equals-default): it carries the annotation
    mutex_lock(const mutex_lock&) = delete;
    mutex_lock& operator=(const mutex_lock&) = delete;

    void lock() WEFT_ACQUIRE() { lock_.lock(); }
    void unlock() WEFT_RELEASE() { lock_.unlock(); }
    // Gives the mutex back while it waits. It may return early, so call it in a loop.
    void wait(std::condition_variable& changed) { changed.wait(lock_); }

private:
    std::unique_lock<std::mutex> lock_;
};

} // namespace weft
