// The signal mask and the locale of a thread.
#include "base/system/c_locale.hpp"
#include "base/system/threads.hpp"

#include <clocale>

namespace weft {

signal_mask signal_mask::of_this_thread() { return {}; }
signal_mask signal_mask::asynchronous() { return {}; }
void signal_mask::apply_to_this_thread() const { (void)set_; }

c_locale::c_locale() : scope_before_(::_configthreadlocale(_ENABLE_PER_THREAD_LOCALE)) {
    name_before_ = std::setlocale(LC_NUMERIC, nullptr);
    (void)std::setlocale(LC_NUMERIC, "C");
}

c_locale::~c_locale() {
    (void)std::setlocale(LC_NUMERIC, name_before_.c_str());
    ::_configthreadlocale(scope_before_);
}

} // namespace weft
