# g++ optimises the daemon by a recorded profile of its work. bench/train makes the recording, and
# docs/performance.md has the gain. With the recording in the repository, a build compiles once
# and two builds are equal.
set(GAVEL_PROFILE use CACHE STRING "use, record or ignore the profile of the daemon's work")
if(NOT GAVEL_PROFILE MATCHES "^(use|record|ignore)$")
  message(FATAL_ERROR "GAVEL_PROFILE is use, record or ignore, not '${GAVEL_PROFILE}'")
endif()

set(gavel_profile ${GAVEL_PROFILE})
# g++ knows a private function by the path of its file, too. So the sources must be at ../.., also
# behind links. Only Ninja runs every compilation in the build's top folder.
cmake_path(GET CMAKE_BINARY_DIR PARENT_PATH builds)
cmake_path(GET builds PARENT_PATH two_up)
execute_process(COMMAND test ${CMAKE_BINARY_DIR}/../.. -ef ${CMAKE_SOURCE_DIR} RESULT_VARIABLE leads_elsewhere)
# The format is that of one compiler.
if(NOT (CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.2\\."
    AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 AND CMAKE_BUILD_TYPE STREQUAL Release AND GAVEL_UNITS
    AND CMAKE_GENERATOR STREQUAL Ninja AND two_up STREQUAL CMAKE_SOURCE_DIR AND NOT leads_elsewhere))
  set(needs "a release build with g++ 12.2 and Ninja on x86-64, in a folder like build/release that is no link")
  if(GAVEL_PROFILE STREQUAL record)
    message(FATAL_ERROR "A profile is recorded by ${needs}")
  endif()
  message(STATUS "The daemon is built without its profile, which needs ${needs}")
  set(gavel_profile ignore)
endif()

if(gavel_profile STREQUAL use)
  set(recording ${CMAKE_SOURCE_DIR}/cmake/profile.tar.xz)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${recording})
  # g++ looks for the counts beside each object.
  file(ARCHIVE_EXTRACT INPUT ${recording} DESTINATION ${CMAKE_BINARY_DIR})
endif()

# gavel_profiled(TARGET): for a library whose code is in one unit.
function(gavel_profiled target)
  if(gavel_profile STREQUAL ignore)
    return()
  endif()
  set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/relative-paths
    ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR} ${CMAKE_CXX_COMPILER_LAUNCHER})
  if(gavel_profile STREQUAL record)
    target_compile_options(${target} PRIVATE -fprofile-generate -fprofile-update=atomic)
    target_link_options(${target} INTERFACE -fprofile-generate)
    # So gaveld returns from main(), and the counts are written.
    target_compile_definitions(${target} PRIVATE GAVEL_LOOKS_FOR_LEAKS)
    return()
  endif()
  # Only the counts of branches are used. -fprofile-use would also unroll the code that never ran.
  target_compile_options(${target} PRIVATE -fbranch-probabilities -fprofile-correction)
  # A function whose counts no longer fit, or that never ran, is not optimised for size.
  # ccache would refuse the last flag in its usual spelling, -fprofile-partial-training.
  target_compile_options(${target} PRIVATE -Wno-coverage-mismatch -Wno-missing-profile
    --profile-partial-training)
  # Where it inlines only a part of a variant's move, g++ warns of the alternatives that are not there.
  target_compile_options(${target} PRIVATE -Wno-maybe-uninitialized)
  get_target_property(source ${target} SOURCES)
  set_property(SOURCE ${source} PROPERTY OBJECT_DEPENDS ${CMAKE_SOURCE_DIR}/cmake/profile.tar.xz)
endfunction()
