#pragma once
#include "base/system/process.hpp"

#include <optional>
#include <string>

namespace weft::tests {

// Sets or removes an environment variable while it lives.
class set_variable {
public:
    set_variable(const char* name, const std::optional<std::string>& content)
        : name_(name), before_(environment_variable(name)) {
        set_environment_variable(name, content);
    }
    set_variable(const set_variable&) = delete;
    set_variable& operator=(const set_variable&) = delete;
    ~set_variable() { set_environment_variable(name_, before_); }

private:
    const char* name_;
    std::optional<std::string> before_;
};

} // namespace weft::tests
