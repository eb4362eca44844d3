# This file configures the compiler cache, the linker and the warnings for all targets.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles([[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}]] GAVEL_HAS_LIBSTDCXX_16)
if(NOT GAVEL_HAS_LIBSTDCXX_16)
  message(FATAL_ERROR "Gavel needs GCC 16, or clang 22 with the C++ library of GCC 16. ${CMAKE_CXX_COMPILER} is "
    "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. Set CXX to the compiler, and use `cmake --fresh`.")
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # ccache may cache files that use a precompiled header, because no source depends on __DATE__ or
  # on macros from such a header. Paths are relative to the checkout, so that clones share their
  # results. Depend mode saves a preprocessor run for each miss. The locale is ignored, because
  # debhelper sets its own. The compiler is faster with its heap on huge pages.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_SLOPPINESS=pch_defines,time_macros,locale CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
    CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ${CCACHE})
endif()

# mold is used only if it works: Debian 13's cannot read a linker script of GCC 16.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold MOLD)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# Only the presets for developers turn these warnings into errors.
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion)
add_compile_options(-Wno-cpp)  # Abseil 20220623 includes <ciso646>, which has a #warning.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # In a unity build, plain -Wshadow would reject a local name because another file has a constant
  # of that name. g++ also treats each source as a header whose private types are visible to others.
  add_compile_options(-Wshadow=local -Wno-subobject-linkage)
  # g++ spends a seventh of its time on garbage collection, which can start later if there is enough
  # memory. The flag is not recorded, so that the programs are identical on all machines.
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
  math(EXPR memory_mib "${memory_mib} / (${processors} + 2)")
  add_compile_options(-gno-record-gcc-switches)
  if(memory_mib GREATER 3500)
    add_compile_options(--param=ggc-min-heapsize=2000000)
  endif()
else()
  # A timestamp in a precompiled header would defeat the cache.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  # clang also reports what the templates of Boost use. g++ reports what Gavel itself uses.
  add_compile_options(-Wno-deprecated-declarations)
endif()

# Programs contain no path of the build machine. ccache passes relative paths, so these are mapped
# to the same names. The last matching map applies.
file(RELATIVE_PATH sources_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/cmake)
string(REGEX REPLACE "cmake$" "" sources_from_build ${sources_from_build})
add_compile_options(-ffile-prefix-map=${sources_from_build}= -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=
  -ffile-prefix-map=${CMAKE_BINARY_DIR}=. -ffile-prefix-map=${CMAKE_BINARY_DIR}/=)

# Debian finds debug symbols by the build ID, which not every GCC adds by itself.
add_link_options(-Wl,--as-needed -Wl,--build-id)
include_directories(${CMAKE_SOURCE_DIR})

# gavel_sources(TARGET FILES...) compiles the files as one unit, or separately without GAVEL_UNITS.
# Headers and templates take most of the time, and a unit compiles them only once. CMake's own unity
# build would write absolute paths, so other clones could not use the cache.
function(gavel_sources target)
  if(NOT GAVEL_UNITS)
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  set(includes "")
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    if(source IN_LIST GAVEL_SEPARATE_SOURCES)
      target_sources(${target} PRIVATE ${CMAKE_SOURCE_DIR}/${source})
    else()
      string(APPEND includes "#include \"${source}\"\n")
    endif()
  endforeach()
  file(CONFIGURE OUTPUT ${target}.cc CONTENT "${includes}")
  target_sources(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${target}.cc)
endfunction()

# gavel_module(NAME LINKS...) builds a static library from all sources in this directory and below,
# except for directories with their own CMakeLists.txt. The build finds new files automatically.
function(gavel_module name)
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
  target_link_libraries(gavel-${name} PUBLIC ${ARGN})
endfunction()

# gavel_module_private(NAME LINKS...) links libraries that only the module's own sources may use.
function(gavel_module_private name)
  target_link_libraries(gavel-${name} PRIVATE ${ARGN})
endfunction()

# gavel_precompile(TARGET HEADERS...) precompiles slow library headers that most sources of the
# target include. Sources must still include what they use. A unity build does not need this.
function(gavel_precompile target)
  if(NOT GAVEL_UNITS)
    target_precompile_headers(${target} PRIVATE ${ARGN}
      <algorithm> <boost/system/result.hpp> <chrono> <functional> <map> <memory>)
  endif()
endfunction()
