# CTest runs the GoogleTest cases. pytest runs everything else, with the programs that are built here.
set(test_timeout 300)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(test_timeout 2400)
endif()

# _FORTIFY_SOURCE needs optimisation, and most tests are not optimised.
add_compile_options(-U_FORTIFY_SOURCE -fno-stack-protector)

find_package(GTest 1.12 REQUIRED)
include(GoogleTest)

# Each tier of scripts/test builds only what it runs.
add_custom_target(default-tier DEPENDS gavel gaveld gavel-sim gavel-play gavel-draw disk-seam wall-clock)
set(programs gavel-stripped gaveld-stripped manual gavel-sim gavel-play gavel-bench gavel-bound
  disk-seam wall-clock large-pages)
add_custom_target(full-tier DEPENDS ${programs})
# The other suites have only one thread, so the thread sanitizer can find nothing in them.
add_custom_target(threaded-tests DEPENDS ${programs}
  cluster unit-api unit-bench unit-cli unit-daemon unit-persistence)

# gavel_test_binary(NAME GLOB LINKS... [OPTIMISED] [WITH SOURCES...] [FULL FILTERS...])
# The cases that match a GoogleTest filter after FULL get the label "full", and run in that tier.
function(gavel_test_binary name glob)
  cmake_parse_arguments(PARSE_ARGV 2 given OPTIMISED "" "WITH;FULL")
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${glob})
  add_executable(${name})
  gavel_sources(${name} ${sources} ${given_WITH})
  target_link_libraries(${name} PRIVATE ${given_UNPARSED_ARGUMENTS} gavel-test-support
    GTest::gmock_main)
  # Optimising a test takes longer than it saves, unless the test itself computes much.
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O$<BOOL:${given_OPTIMISED}> -g0>)
  gavel_precompile(${name} <gmock/gmock.h> <gtest/gtest.h>)
  if(${json} IN_LIST ARGN)
    gavel_precompile(${name} <nlohmann/json.hpp>)
  endif()

  set(discovery DISCOVERY_TIMEOUT 30 NO_PRETTY_VALUES PROPERTIES TIMEOUT ${test_timeout})
  list(JOIN given_FULL : full)
  if(NOT full STREQUAL "*")
    gtest_discover_tests(${name} TEST_FILTER "*-${full}" ${discovery})
    add_dependencies(default-tier ${name})
  endif()
  if(NOT full STREQUAL "")
    gtest_discover_tests(${name} TEST_FILTER "${full}" ${discovery} LABELS full)
    add_dependencies(full-tier ${name})
  endif()
endfunction()

set(json nlohmann_json::nlohmann_json)
gavel_test_binary(unit-alarms unit/alarms/*.cc gavel-alarms)
gavel_test_binary(unit-api unit/api/*.cc gavel-api gavel-proto ${json})
gavel_test_binary(unit-base unit/base/*.cc gavel-base)
gavel_test_binary(unit-bench unit/bench/*.cc gavel-load FULL *)
gavel_test_binary(unit-cli unit/cli/*.cc gavel-cli ${json})
add_dependencies(unit-cli gavel)
gavel_test_binary(unit-core unit/core/*.cc gavel-core)
gavel_test_binary(unit-daemon unit/daemon/*.cc gavel-daemon ${json}
  WITH unit/persistence/scratch.cc)
gavel_test_binary(unit-linearizability unit/linearizability/*.cc gavel-simulation)
gavel_test_binary(unit-paxos unit/paxos/*.cc gavel-paxos)
gavel_test_binary(unit-persistence unit/persistence/*.cc gavel-persistence)
gavel_test_binary(unit-proto unit/proto/*.cc gavel-proto)
gavel_test_binary(unit-statemachine unit/statemachine/*.cc gavel-statemachine)
gavel_test_binary(conformance conformance/*.cc gavel-proto OPTIMISED
  WITH unit/statemachine/chance.cc unit/statemachine/chance_access.cc)
gavel_test_binary(round-trip unit/round_trip/*.cc gavel-daemon ${json}
  WITH unit/api/contract.cc unit/api/desk.cc unit/api/fake_gateway.cc unit/persistence/scratch.cc)

add_subdirectory(support)
add_subdirectory(simulation)
add_subdirectory(cluster)
add_subdirectory(conformance/levels)

# Simulated clusters and replayed logs spend their time in these targets. Optimising them saves more
# time in the tests than it costs in the build.
if(GAVEL_UNITS)
  foreach(target gavel-base gavel-paxos gavel-statemachine gavel-proto conformance gavel-play)
    target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O1>)
  endforeach()
endif()
