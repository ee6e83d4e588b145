#pragma once
#if __cplusplus < 202002L
#error "weft needs C++20 or later: compile with -std=c++20"
#else

// A cluster in one thread and in virtual time, for tests of applications: every failure has a seed.
// IWYU pragma: begin_exports
#include "simulator/simulation.hpp"
// IWYU pragma: end_exports
#endif
