# The package of weft for C++, for FetchContent and add_subdirectory: link weft::weft or weft::server.
cmake_minimum_required(VERSION 4.4)
project(weft LANGUAGES CXX)
include(lib/cmake/weft/weft-config.cmake)
set_target_properties(weft::weft weft::server PROPERTIES IMPORTED_GLOBAL ON)
