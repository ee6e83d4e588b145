#pragma once
#if __cplusplus < 202002L
#error "weft needs C++20 or later: compile with -std=c++20"
#else

// weft::serve: the servers of a node, for an application's replica. They are in the library weft-server.
#include "server/serve.hpp" // IWYU pragma: export
#endif
