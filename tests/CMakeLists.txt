set(seconds_for_a_test 120)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(seconds_for_a_test 2400)
  set(reports ${CMAKE_CURRENT_SOURCE_DIR}/sanitizers/reports)
  file(WRITE ${CMAKE_BINARY_DIR}/CTestCustom.cmake
    "set(CTEST_CUSTOM_PRE_TEST \"${reports} clear ${CMAKE_BINARY_DIR}/reports\")\n"
    "set(CTEST_CUSTOM_POST_TEST \"${reports} check ${CMAKE_BINARY_DIR}/reports\")\n")
endif()

# Fortifying needs the optimiser, which most tests do without.
add_compile_options(-U_FORTIFY_SOURCE -fno-stack-protector)

find_package(GTest 1.12 REQUIRED)
include(GoogleTest)

# gavel_test_binary(NAME GLOB LINKS... [OPTIMISED] [WITH SOURCES...] [PROPERTIES ...])
function(gavel_test_binary name glob)
  cmake_parse_arguments(PARSE_ARGV 2 given OPTIMISED "" "WITH;PROPERTIES")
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
  gtest_discover_tests(${name} DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT ${seconds_for_a_test}
    ${given_PROPERTIES})
endfunction()

# gavel_preload(NAME SOURCE): NAME.so beside the programs, for LD_PRELOAD. It has no sanitizer,
# because released programs load it, too.
function(gavel_preload name source)
  add_library(${name} MODULE ${source})
  set_target_properties(${name} PROPERTIES PREFIX ""
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  target_compile_options(${name} PRIVATE -fno-sanitize=all)
  target_link_options(${name} PRIVATE -fno-sanitize=all)
endfunction()

set(json nlohmann_json::nlohmann_json)
gavel_test_binary(unit-api unit/api/*.cc gavel-api gavel-proto ${json})
gavel_test_binary(unit-base unit/base/*.cc gavel-base)
gavel_test_binary(unit-bench unit/bench/*.cc gavel-load)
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
gavel_test_binary(scenarios scenarios/*.cc gavel-core)
gavel_test_binary(whole-way whole_way/*.cc gavel-daemon ${json}
  WITH unit/api/contract.cc unit/api/desk.cc unit/api/fake_gateway.cc unit/persistence/scratch.cc)

add_subdirectory(support)
add_subdirectory(simulation)
add_subdirectory(access)
add_subdirectory(browser)
add_subdirectory(certificates)
add_subdirectory(clients)
add_subdirectory(cluster)
add_subdirectory(consul)
add_subdirectory(contract)
add_subdirectory(disks)
add_subdirectory(levels)
add_subdirectory(moves)
add_subdirectory(neighbours)
add_subdirectory(operating)
add_subdirectory(package)
add_subdirectory(procedures)
add_subdirectory(releases)
add_subdirectory(wires)

add_test(NAME install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/check ${CMAKE_BINARY_DIR})
if(gavel_profile STREQUAL use)
  add_test(NAME install-places COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/places)
  add_test(NAME install-profile COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/profile ${CMAKE_BINARY_DIR})
endif()
add_test(NAME systemd-unit COMMAND ${CMAKE_SOURCE_DIR}/scripts/check-unit $<TARGET_FILE:gaveld>)
# That the sources have not drifted away from the mutations; tests/mutations/run itself takes minutes.
add_test(NAME mutations-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutations/run --check)
add_test(NAME pages-links COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pages/check_links)
add_test(NAME pages-metrics
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pages/check_metrics $<TARGET_FILE:gaveld>)
add_test(NAME sanitizer-reports COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sanitizers/reports_test)
add_test(NAME structure COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check)
add_test(NAME structure-forgetting
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/forgetting ${CMAKE_CXX_COMPILER} ${CMAKE_BINARY_DIR})
# Sanitizers change nothing that a linter sees.
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  add_test(NAME lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint/run ${CMAKE_BINARY_DIR})
  set_tests_properties(lint PROPERTIES TIMEOUT 3600 COST 300)
endif()
# It has a build of its own, so other presets would only repeat it.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  add_test(NAME fuzz COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/run --quick)
  set_tests_properties(fuzz PROPERTIES TIMEOUT 2400 COST 250)
endif()
add_test(NAME quickstart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pages/tour $<TARGET_FILE_DIR:gaveld>)
add_test(NAME models COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/models/run
  --gaveld $<TARGET_FILE:gaveld> --seed 1 --operations 1500)
add_test(NAME models-notice-lies COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/models/run
  --gaveld $<TARGET_FILE:gaveld> --seed 1 --lies)
set_tests_properties(quickstart models models-notice-lies PROPERTIES
  TIMEOUT 240 LABELS cluster)
