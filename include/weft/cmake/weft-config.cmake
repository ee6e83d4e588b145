# Gives the target weft::weft, and weft::server where the servers are installed. Each is also a component.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(WARNING "weft needs the libstdc++ of GCC 16, and this compiler is ${CMAKE_CXX_COMPILER_VERSION}. If the "
    "program does not link, name a newer compiler in CXX, and use a new build folder.")
endif()
include("${CMAKE_CURRENT_LIST_DIR}/weft-dependencies.cmake" OPTIONAL) # if CMake has installed weft
if(weft_missing)
  set(weft_FOUND FALSE)
  set(weft_NOT_FOUND_MESSAGE "weft needs these libraries, which were not found: ${weft_missing}")
  return()
endif()
include("${CMAKE_CURRENT_LIST_DIR}/weft-targets.cmake")
foreach(weft_component IN LISTS weft_FIND_COMPONENTS)
  if(TARGET weft::${weft_component})
    set(weft_${weft_component}_FOUND TRUE)
    continue()
  endif()
  set(weft_${weft_component}_FOUND FALSE)
  if(weft_FIND_REQUIRED_${weft_component})
    set(weft_FOUND FALSE)
    string(CONCAT weft_NOT_FOUND_MESSAGE "This weft has no component '${weft_component}'. The components are 'weft', "
      "and 'server' if weft was installed with its servers.")
  endif()
endforeach()
