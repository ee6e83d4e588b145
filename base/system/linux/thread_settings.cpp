// The signal mask and the locale of a thread.
#include "base/system/c_locale.hpp"
#include "base/system/threads.hpp"

#include <bit>
#include <csignal>
#include <locale.h> // NOLINT(modernize-deprecated-headers): uselocale is POSIX
#include <pthread.h>

namespace weft {

signal_mask signal_mask::of_this_thread() {
    sigset_t now{};
    ::pthread_sigmask(SIG_BLOCK, nullptr, &now);
    return std::bit_cast<signal_mask>(now);
}

signal_mask signal_mask::asynchronous() {
    sigset_t all{};
    sigfillset(&all);
    for (const int one : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPROF, SIGSEGV, SIGSYS, SIGTRAP})
        sigdelset(&all, one);
    return std::bit_cast<signal_mask>(all);
}

void signal_mask::apply_to_this_thread() const {
    const auto wanted = std::bit_cast<sigset_t>(set_);
    ::pthread_sigmask(SIG_SETMASK, &wanted, nullptr);
}

c_locale::c_locale() {
    static auto* const plain = ::newlocale(LC_ALL_MASK, "C", nullptr);
    before_ = ::uselocale(plain);
}

c_locale::~c_locale() { ::uselocale(static_cast<locale_t>(before_)); }

} // namespace weft
