#pragma once
#include <exception>
#include <optional>
#include <string>

namespace weft {

// Calls a function of the application. Gives the text of its exception, if it throws one.
template <class Call>
[[nodiscard]] std::optional<std::string> thrown_by(Call call) {
    try {
        call();
        return std::nullopt;
    } catch (const std::exception& why) {
        return why.what();
    } catch (...) {
        return "something that is no std::exception";
    }
}

} // namespace weft
