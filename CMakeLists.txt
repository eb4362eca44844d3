cmake_minimum_required(VERSION 3.25)
project(gavel VERSION 0.1.0 LANGUAGES CXX)

set(GAVEL_DATE 2026-11-25)  # Of the version, for the manual.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_FIND_PACKAGE_PREFER_CONFIG OFF)

include(cmake/Tools.cmake)
include(cmake/Dependencies.cmake)

# One target per room; a target links only what the map in docs/architecture.md allows.
add_subdirectory(base)
add_subdirectory(paxos)
add_subdirectory(statemachine)
add_subdirectory(proto)
add_subdirectory(persistence)
add_subdirectory(api)
add_subdirectory(core)
add_subdirectory(daemon)
add_subdirectory(cli)
add_subdirectory(bench)
include(cmake/Install.cmake)

include(CTest)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
