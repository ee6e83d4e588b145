// What most units of the program, the C interface and the examples include.
#include <boost/json.hpp>
#include <fmt/format.h>
#include <weft/weft.hpp>

#include <filesystem>
#include <future>
#include <iostream>
