# The library alone, for projects that build with CMake: add_subdirectory, FetchContent or an installation, then
# link weft::weft. The program and the tests are built with Meson: README.md.
cmake_minimum_required(VERSION 4.4)

file(STRINGS include/weft/version.hpp weft_numbers REGEX "define WEFT_VERSION_(MAJOR|MINOR|PATCH) ")
string(REGEX REPLACE "[^0-9;]" "" weft_numbers "${weft_numbers}")
string(REPLACE ";" "." weft_version "${weft_numbers}")
project(weft VERSION ${weft_version} LANGUAGES CXX)
if(PROJECT_VERSION_MAJOR EQUAL 0) # as in meson.build
  set(weft_series 0.${PROJECT_VERSION_MINOR})
else()
  set(weft_series ${PROJECT_VERSION_MAJOR})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "weft needs GCC 16, and this is ${CMAKE_CXX_COMPILER_VERSION}. "
    "Name a newer compiler in CXX, and use a new build folder.")
endif()
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # weft has none

option(WEFT_INSTALL "Install weft, and export its targets" ${PROJECT_IS_TOP_LEVEL})
option(WEFT_SERVERS "Build and install weft::server, even if nothing links it" OFF)
if(WEFT_SERVERS AND BUILD_SHARED_LIBS)
  message(FATAL_ERROR "CMake builds weft::server only as a static library. Turn BUILD_SHARED_LIBS off, or use Meson.")
endif()

set(weft_templates ${PROJECT_SOURCE_DIR}/include/weft/cmake)
set(weft_is_linked FALSE)
set(weft_needs Boost::url OpenSSL::SSL ZLIB::ZLIB PkgConfig::weft_found Threads::Threads)
configure_file(${weft_templates}/weft-dependencies.cmake.in own-dependencies.cmake @ONLY)
include(${PROJECT_BINARY_DIR}/own-dependencies.cmake)
if(weft_missing)
  message(FATAL_ERROR "weft needs these libraries, which were not found: ${weft_missing}. See docs/install.md.")
endif()
find_program(weft_capnp capnp REQUIRED)

# The sources are compiled in the same groups as by Meson: units/meson.build.
file(GLOB weft_sources CONFIGURE_DEPENDS units/library/*.cc)
list(APPEND weft_sources find/sql.cpp units/system/linux.cc)
if(NOT weft_sqlite_FOUND)
  list(FILTER weft_sources EXCLUDE REGEX "/sqlite\\.cc$")
  list(APPEND weft_sources find/without_sqlite.cpp)
endif()

set(weft_schema ${PROJECT_SOURCE_DIR}/transport/wire.capnp)
set(weft_generated ${PROJECT_BINARY_DIR}/transport/wire.capnp.h)
add_custom_command(
  OUTPUT ${weft_generated}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/transport
  COMMAND ${weft_capnp} compile --src-prefix=${PROJECT_SOURCE_DIR}/transport
          -oc++:${PROJECT_BINARY_DIR}/transport ${weft_schema}
  DEPENDS ${weft_schema}
  VERBATIM)

# The public headers are written now, and again when one of them changes.
set(weft_headers ${PROJECT_BINARY_DIR}/include)
set(weft_list ${PROJECT_SOURCE_DIR}/include/weft/public_headers)
execute_process(COMMAND ${weft_list} OUTPUT_VARIABLE weft_public)
execute_process(COMMAND ${weft_list} ${weft_headers} RESULT_VARIABLE weft_failure)
if(weft_failure)
  message(FATAL_ERROR "${weft_list}: ${weft_failure}")
endif()
string(REGEX MATCHALL "[^\n]+" weft_public "${weft_public}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${weft_public} ${weft_list})

# Compiled once, for a library of either kind.
add_library(weft_objects OBJECT ${weft_sources} ${weft_generated})
set_target_properties(weft_objects PROPERTIES POSITION_INDEPENDENT_CODE ON UNITY_BUILD OFF CXX_EXTENSIONS OFF)
target_compile_features(weft_objects PRIVATE cxx_std_23)
target_compile_definitions(weft_objects PRIVATE _GLIBCXX_ASSERTIONS)
# An application's folders may have files of the same names as weft's.
target_include_directories(weft_objects BEFORE PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
# Messages name sources, and not where they were on the machine that compiled them.
target_compile_options(weft_objects PRIVATE -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
target_compile_options(weft_objects PRIVATE -ffp-contract=off) # all processors must round alike
# A program that names no build type would have weft without optimisation, and many times slower.
get_directory_property(weft_given COMPILE_OPTIONS)
if(NOT "${CMAKE_CXX_FLAGS};${weft_given}" MATCHES "(^|[ ;])-O")
  target_compile_options(weft_objects PRIVATE $<$<STREQUAL:$<CONFIG>,>:-O3>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU) # why: meson.build
  target_compile_options(weft_objects PRIVATE -fno-semantic-interposition -Wno-restrict -Wno-maybe-uninitialized
    -Wno-stringop-overflow -Wno-stringop-overread -Wno-array-bounds -Wno-free-nonheap-object -Wno-subobject-linkage)
endif()
if(weft_sqlite_FOUND)
  list(APPEND weft_needs PkgConfig::weft_sqlite)
endif()
target_link_libraries(weft_objects PRIVATE ${weft_needs} tl::expected)

add_library(weft $<TARGET_OBJECTS:weft_objects>) # static, or as BUILD_SHARED_LIBS says
add_library(weft::weft ALIAS weft)
set_target_properties(weft PROPERTIES LINKER_LANGUAGE CXX VERSION ${PROJECT_VERSION} SOVERSION ${weft_series})
target_compile_features(weft PUBLIC cxx_std_20) # enough for the headers
target_include_directories(weft PUBLIC $<BUILD_INTERFACE:${weft_headers}>)
target_compile_options(weft PUBLIC $<BUILD_INTERFACE:-idirafter${weft_headers}/weft>)
target_link_libraries(weft PUBLIC tl::expected PRIVATE ${weft_needs})

get_target_property(weft_kind weft TYPE)
if(weft_kind STREQUAL SHARED_LIBRARY)
  set(weft_exports ${PROJECT_BINARY_DIR}/libweft.map)
  add_custom_command(
    OUTPUT ${weft_exports}
    COMMAND ${CMAKE_COMMAND} -E env NM=${CMAKE_NM}
            ${PROJECT_SOURCE_DIR}/include/weft/public_symbols ${weft_exports} $<TARGET_OBJECTS:weft_objects>
    DEPENDS weft_objects $<TARGET_OBJECTS:weft_objects> include/weft/public_symbols ${weft_public}
    COMMAND_EXPAND_LISTS VERBATIM)
  target_sources(weft PRIVATE ${weft_exports})
  target_link_options(weft PRIVATE -Wl,--version-script=${weft_exports})
  set_target_properties(weft PROPERTIES LINK_DEPENDS ${weft_exports})
else() # weft::server is compiled only if something links it
  file(GLOB weft_server_sources CONFIGURE_DEPENDS units/server/*.cc)
  file(GLOB weft_page CONFIGURE_DEPENDS server/page/*.html server/page/*.css server/page/*.js)
  add_custom_command(
    OUTPUT page_files.cpp
    COMMAND python3 ${PROJECT_SOURCE_DIR}/server/page/embed.py page_files.cpp ${weft_page}
    DEPENDS ${weft_page}
    VERBATIM)
  add_library(weft_server STATIC ${weft_server_sources} page_files.cpp)
  set_target_properties(weft_server PROPERTIES EXPORT_NAME server EXCLUDE_FROM_ALL $<NOT:$<BOOL:${WEFT_SERVERS}>>)
  target_compile_features(weft_server PRIVATE cxx_std_23)
  add_library(weft::server ALIAS weft_server)
  foreach(name COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES POSITION_INDEPENDENT_CODE UNITY_BUILD
               CXX_EXTENSIONS)
    get_target_property(value weft_objects ${name})
    set_target_properties(weft_server PROPERTIES ${name} "${value}")
  endforeach()
  target_compile_definitions(weft_server PRIVATE WEFT_VERSION="${PROJECT_VERSION}")
  target_link_libraries(weft_server PUBLIC weft PRIVATE ${weft_needs} Iconv::Iconv)
endif()

if(WEFT_INSTALL)
  include(GNUInstallDirs)
  set(weft_folder ${CMAKE_INSTALL_LIBDIR}/cmake/weft)
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_INCLUDEDIR BASE_DIRECTORY $<INSTALL_PREFIX> OUTPUT_VARIABLE weft_included)
  target_compile_options(weft INTERFACE
    $<INSTALL_INTERFACE:$<$<COMPILE_LANGUAGE:CXX>:-idirafter${weft_included}/weft>>)
  install(TARGETS weft EXPORT weft-targets INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
  if(WEFT_SERVERS)
    install(TARGETS weft_server EXPORT weft-targets)
  endif()
  install(DIRECTORY ${weft_headers}/weft TYPE INCLUDE)
  install(EXPORT weft-targets NAMESPACE weft:: DESTINATION ${weft_folder})
  block()
    set(version ${PROJECT_VERSION})
    string(COMPARE EQUAL ${weft_kind} SHARED_LIBRARY weft_is_linked)
    foreach(name weft-config-version.cmake weft-dependencies.cmake)
      configure_file(${weft_templates}/${name}.in ${name} @ONLY)
      install(FILES ${PROJECT_BINARY_DIR}/${name} DESTINATION ${weft_folder})
    endforeach()
  endblock()
  install(FILES ${weft_templates}/weft-config.cmake DESTINATION ${weft_folder})
endif()
