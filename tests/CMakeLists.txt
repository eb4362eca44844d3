find_package(GTest 1.12 REQUIRED)
include(GoogleTest)

# unit/<room>/*.cc make the binary unit-<room>; the same goes for conformance/.
function(gavel_test_binary name folder)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cc)
  if(sources)
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE ${ARGN} GTest::gmock_main)
    gavel_precompile(${name} <gmock/gmock.h> <gtest/gtest.h>)
    gtest_discover_tests(${name} DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT 120)
  endif()
endfunction()

gavel_test_binary(unit-base unit/base gavel-base)
gavel_test_binary(unit-paxos unit/paxos gavel-paxos)
gavel_test_binary(unit-statemachine unit/statemachine gavel-statemachine)
gavel_test_binary(unit-proto unit/proto gavel-proto)
gavel_test_binary(unit-persistence unit/persistence gavel-persistence)
gavel_test_binary(unit-api unit/api gavel-api gavel-proto nlohmann_json::nlohmann_json)
gavel_test_binary(unit-core unit/core gavel-core)
gavel_test_binary(unit-daemon unit/daemon gavel-daemon nlohmann_json::nlohmann_json)
target_sources(unit-daemon PRIVATE unit/persistence/scratch.cc)
target_compile_definitions(unit-daemon PRIVATE SOURCE_FOLDER="${CMAKE_SOURCE_DIR}")
gavel_test_binary(unit-cli unit/cli gavel-cli nlohmann_json::nlohmann_json)
target_compile_definitions(unit-cli PRIVATE
  GAVEL_BINARY="$<TARGET_FILE:gavel>" SOURCE_FOLDER="${CMAKE_SOURCE_DIR}")
add_dependencies(unit-cli gavel)
gavel_test_binary(scenarios scenarios gavel-core)
gavel_test_binary(unit-bench unit/bench gavel-load)
gavel_test_binary(unit-linearizability unit/linearizability gavel-base)
target_sources(unit-linearizability PRIVATE simulation/linearizability.cc
  simulation/shared_lock.cc simulation/store.cc)
foreach(room api cli statemachine)
  gavel_batch(unit-${room})
endforeach()
# Each has helpers of the same names as another.
set_source_files_properties(
  unit/api/json_test.cc unit/api/member_plan_test.cc unit/api/request_parser_test.cc
  unit/api/watch_snapshot_test.cc unit/cli/lease_test.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
foreach(folder simulation cluster contract)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
gavel_test_binary(conformance conformance gavel-proto gavel-paxos gavel-statemachine)
if(TARGET conformance)
  target_sources(conformance PRIVATE
    unit/statemachine/chance.cc)
endif()
gavel_test_binary(whole-way whole_way gavel-daemon nlohmann_json::nlohmann_json)
if(TARGET whole-way)
  target_sources(whole-way PRIVATE unit/api/contract.cc unit/api/desk.cc unit/api/fake_gateway.cc
    unit/persistence/scratch.cc)
endif()
add_test(NAME install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/check ${CMAKE_BINARY_DIR})
if(TARGET gaveld)
  add_test(NAME systemd-unit COMMAND ${CMAKE_SOURCE_DIR}/scripts/check-unit $<TARGET_FILE:gaveld>)
endif()
# That the sources have not drifted away from the mutations; tests/mutations/run itself takes minutes.
add_test(NAME mutations-apply COMMAND ${CMAKE_SOURCE_DIR}/tests/mutations/run --check)
add_test(NAME pages-links COMMAND ${CMAKE_SOURCE_DIR}/tests/pages/check_links)
if(TARGET gavel AND TARGET gaveld)
  add_test(NAME quickstart
    COMMAND ${CMAKE_SOURCE_DIR}/tests/pages/tour $<TARGET_FILE_DIR:gaveld>)
  set_tests_properties(quickstart PROPERTIES TIMEOUT 120 RUN_SERIAL TRUE LABELS cluster)
endif()
if(TARGET gaveld)
  add_test(NAME models COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/models/run
    --gaveld $<TARGET_FILE:gaveld> --seed 1 --operations 1500)
  add_test(NAME models-notice-lies COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/models/run
    --gaveld $<TARGET_FILE:gaveld> --seed 1 --lies)
  set_tests_properties(models models-notice-lies PROPERTIES
    TIMEOUT 240 RUN_SERIAL TRUE LABELS cluster)
endif()
