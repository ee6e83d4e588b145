# The package of weft for C++, for FetchContent and add_subdirectory: link weft::weft or weft::server.
cmake_minimum_required(VERSION 4.4)
project(weft LANGUAGES CXX)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "weft needs GCC 16, and this is ${CMAKE_CXX_COMPILER_VERSION}. Name a newer compiler in CXX.")
endif()
set(weft_DIR ${CMAKE_CURRENT_LIST_DIR}/lib/cmake/weft)
find_package(weft CONFIG REQUIRED GLOBAL)
