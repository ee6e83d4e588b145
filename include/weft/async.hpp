#pragma once
#if __cplusplus < 202002L
#error "weft needs C++20 or later: compile with -std=c++20"
#else

// The waits of a replica for coroutines and futures: docs/embedding.md. For Asio, include <weft/asio.hpp>.
//
//   auto made = r.counter("n").increment();
//   weft::result<void> stored = co_await weft::acknowledged(*made);
#include "replica/api/waits.hpp" // IWYU pragma: export
#endif
