#pragma once

// Each is 1 where that sanitizer watches. GCC and Clang say so each in its own way.
#ifdef __SANITIZE_ADDRESS__
#define WEFT_ADDRESS_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define WEFT_ADDRESS_SANITIZER 1
#endif
#endif
#ifndef WEFT_ADDRESS_SANITIZER
#define WEFT_ADDRESS_SANITIZER 0
#endif
#ifdef __SANITIZE_THREAD__
#define WEFT_THREAD_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define WEFT_THREAD_SANITIZER 1
#endif
#endif
#ifndef WEFT_THREAD_SANITIZER
#define WEFT_THREAD_SANITIZER 0
#endif

#include <cstddef>
#include <cstdlib>
#include <functional>
#include <string_view>

namespace weft::tests {

// In the builds of `./dev test` long tests do only a part of their work in one run.
#ifdef WEFT_TESTS_IN_PARTS
inline constexpr bool in_parts = true;
#else
inline constexpr bool in_parts = false;
#endif

// The seed of the property tests chooses the part. `./dev test` takes it from tests/seed.
inline std::size_t this_turn() {
    const char* seed = std::getenv("RC_PARAMS");
    return std::hash<std::string_view>()(seed == nullptr ? "" : seed);
}

} // namespace weft::tests
