# Compiler cache, linker and warnings, the same for every target of the project.
find_program(CCACHE ccache)
if(CCACHE)
  # It may keep what was compiled with a precompiled header: nobody here looks at __DATE__, or for
  # macros that a header would have defined. Paths count from the checkout, so another clone's or
  # work tree's results serve as well. Depend mode saves a run of the preprocessor for each miss.
  # debhelper sets a locale of its own. A compiler is quicker with its heap on huge pages.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_SLOPPINESS=pch_defines,time_macros,locale CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
    CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ${CCACHE})
endif()

find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# The presets for developers make errors of these; whoever installs is not stopped by them.
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # In a unit, plain -Wshadow would forbid a local name because another file has such a constant,
  # and g++ takes each source for a header whose private types others could see.
  add_compile_options(-Wshadow=local -Wno-subobject-linkage)
  # g++ spends a seventh of a unit's time collecting its garbage. Where there is memory it begins
  # later. The switch is not recorded, so that programs of larger and smaller machines are equal.
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
  math(EXPR memory_mib "${memory_mib} / (${processors} + 2)")
  add_compile_options(-gno-record-gcc-switches)
  if(memory_mib GREATER 3500)
    add_compile_options(--param=ggc-min-heapsize=2000000)
  endif()
else()
  # With the time in a precompiled header, the cache would never know it again.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# No path of this machine gets into a program. The compiler cache hands over relative paths, so they
# are mapped to the same names. The last map that fits wins.
file(RELATIVE_PATH sources_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/cmake)
string(REGEX REPLACE "cmake$" "" sources_from_build ${sources_from_build})
add_compile_options(-ffile-prefix-map=${sources_from_build}= -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=
  -ffile-prefix-map=${CMAKE_BINARY_DIR}=. -ffile-prefix-map=${CMAKE_BINARY_DIR}/=)

add_link_options(-Wl,--as-needed)
include_directories(${CMAKE_SOURCE_DIR})

# gavel_sources(TARGET FILES...): compiles the files as one unit, or each by itself without
# GAVEL_UNITS. Most of a file's time goes into headers and templates, and a unit pays for them once.
# CMake's own unity build would write absolute paths, so that no other clone could use the cache.
function(gavel_sources target)
  if(NOT GAVEL_UNITS)
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  set(includes "")
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    string(APPEND includes "#include \"${source}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${target}.cc CONTENT "${includes}")
  target_sources(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${target}.cc)
endfunction()

# gavel_room(NAME LINKS...): a static library of every source in this folder and below, but for
# folders with a CMakeLists.txt. The build re-checks the sources, so a new file needs no change here.
function(gavel_room name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  list(FILTER sources EXCLUDE REGEX "(/main|_test)\\.cc$")
  file(GLOB others RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
  foreach(other ${others})
    cmake_path(GET other PARENT_PATH folder)
    list(FILTER sources EXCLUDE REGEX "/${folder}/[^/]+$")
  endforeach()
  add_library(gavel-${name} STATIC)
  gavel_sources(gavel-${name} ${sources})
  gavel_precompile(gavel-${name})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND name MATCHES "^(api|core|daemon|paxos|persistence|proto|statemachine)$")
    target_compile_options(gavel-${name} PRIVATE -fno-plt)
    # A unit uses up the growth that g++ allows for inlining. Even string_view::substr() stays a call then.
    target_compile_options(gavel-${name} PRIVATE --param=inline-unit-growth=300)
    # The program still runs on any x86-64. Tuned for none, g++ clears small objects with `rep stos`,
    # which is slow to begin. Many Intel servers decode a jump across 32 bytes anew each time.
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 AND NOT CMAKE_CXX_FLAGS MATCHES "-m(arch|tune)=")
      target_compile_options(gavel-${name} PRIVATE -mtune=skylake -Wa,-mbranches-within-32B-boundaries)
    endif()
  endif()
  target_link_libraries(gavel-${name} PUBLIC ${ARGN})
endfunction()

# What only a room's own sources may see.
function(gavel_room_private name)
  target_link_libraries(gavel-${name} PRIVATE ${ARGN})
endfunction()

# Headers of libraries that most sources of a target include and that take longer than the source
# itself: compiled once for the target. Sources go on including what they use. A unit needs none.
function(gavel_precompile target)
  if(NOT GAVEL_UNITS)
    target_precompile_headers(${target} PRIVATE ${ARGN}
      <algorithm> <boost/system/result.hpp> <chrono> <functional> <map> <memory>)
  endif()
endfunction()
