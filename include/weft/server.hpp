#pragma once

// weft::serve: the servers of a node, for an application's replica. They are in the library weft-server.
#include "server/serve.hpp" // IWYU pragma: export
