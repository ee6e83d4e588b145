#pragma once
#include "base/result.hpp"
#include "include/weft/weft.h"

#include <string>
#include <string_view>
#include <vector>

// What all functions of the C interface share. Inside them an `error` is thrown, and `guarded` returns it.
namespace weft::c {

template <class T>
T must(result<T> outcome) {
    if (!outcome) throw error(std::move(outcome).error());
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}
[[noreturn]] void misuse(std::string why);
template <class T>
T* given(T* argument, const char* name) {
    if (argument == nullptr) misuse(std::string(name) + " is null");
    return argument;
}
[[nodiscard]] std::vector<std::string> texts_of(weft_names list);
// A negative time has no limit.
[[nodiscard]] std::int64_t wait_ms(std::int64_t timeout_ms);

// How many calls of this thread have failed.
[[nodiscard]] std::uint64_t errors_of_thread();
// In a `catch`: notes the exception for weft_why, and gives its number.
[[nodiscard]] weft_code report_exception() noexcept;
template <class Work>
weft_code guarded(Work work) noexcept try {
    work();
    return WEFT_OK;
} catch (...) {
    return report_exception();
}

} // namespace weft::c
