#pragma once
#include <string>

namespace weft {

// While this lives, strtod and scanf of this thread read a decimal point, whatever the program's locale is.
// It is for the syntax that std::from_chars lacks.
class c_locale {
public:
    c_locale();
    ~c_locale();
    c_locale(const c_locale&) = delete;
    c_locale& operator=(const c_locale&) = delete;

private:
    [[maybe_unused]] void* before_ = nullptr;  // on Linux
    [[maybe_unused]] std::string name_before_; // on Windows, as is the next
    [[maybe_unused]] int scope_before_ = 0;
};

} // namespace weft
