cmake_minimum_required(VERSION 4.4)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1" CACHE STRING "Flags of the release build")
project(gavel VERSION 0.4.0 LANGUAGES CXX)

option(BUILD_TESTING "Build the tests" OFF)
option(GAVEL_FUZZ "Build the fuzzers; see the preset of that name" OFF)
option(GAVEL_UNITS "Compile the sources of each target as one unit" ON)
set(GAVEL_SEPARATE_SOURCES "" CACHE STRING "Sources to leave out of their units, for quick rebuilds")
option(GAVEL_STRIP "Install the programs stripped; a packager strips them later" ON)

set(GAVEL_DATE 2026-12-28)  # The man pages show this release date.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Gavel has no C++ modules, and the scan preprocesses each file.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_FIND_PACKAGE_PREFER_CONFIG OFF)

include(cmake/Tools.cmake)
include(cmake/Dependencies.cmake)

# Each module is one target, and links only what docs/architecture.md allows. The slowest modules
# come first, so that the build does not end with one long compilation.
add_subdirectory(api)
add_subdirectory(cli)
add_subdirectory(daemon)
add_subdirectory(proto)
add_subdirectory(statemachine)
add_subdirectory(core)
add_subdirectory(persistence)
add_subdirectory(doctor)
add_subdirectory(alarms)
add_subdirectory(net)
add_subdirectory(tls)
add_subdirectory(base)
add_subdirectory(paxos)
include(cmake/Install.cmake)

if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(bench)
  add_subdirectory(tests)
else()
  add_subdirectory(bench EXCLUDE_FROM_ALL)
endif()
if(GAVEL_FUZZ)
  add_subdirectory(tests/fuzz)
endif()
