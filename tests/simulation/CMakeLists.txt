# A seed means the same run only at the same commit, so each run names it.
set(COMMIT_CC ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
add_custom_target(commit BYPRODUCTS ${COMMIT_CC}
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${CMAKE_SOURCE_DIR} -D INTO=${COMMIT_CC}
    -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)

# A library, so that gavel-sim and its own tests share it.
add_library(gavel-simulation STATIC
  archive.cc campaign.cc client.cc client_locks.cc client_store.cc crowd.cc disk.cc epochs.cc handshakes.cc hardship.cc histories.cc known.cc last_words.cc
  leaders.cc linearizability.cc member.cc
  network.cc observer.cc options.cc progress.cc room.cc settings.cc shared_lock.cc state_rules.cc store.cc
  tenant.cc trace.cc turns.cc watcher.cc world.cc world_healing.cc
  ${CMAKE_SOURCE_DIR}/api/watch/watch_filter.cc ${CMAKE_SOURCE_DIR}/api/watch/watch_snapshot.cc
  ${COMMIT_CC})
add_dependencies(gavel-simulation commit)
target_link_libraries(gavel-simulation PUBLIC gavel-core)
gavel_batch(gavel-simulation)
set_source_files_properties(known.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # Its own Member.

add_executable(gavel-sim main.cc)
target_link_libraries(gavel-sim PRIVATE gavel-simulation)

add_test(NAME simulation-campaign COMMAND gavel-sim --seeds 500)
set_tests_properties(simulation-campaign PROPERTIES TIMEOUT 900)

add_executable(simulation-tests epochs_test.cc member_test.cc options_test.cc progress_test.cc room_test.cc simulation_test.cc turns_test.cc
  ${CMAKE_SOURCE_DIR}/tests/cluster/process.cc)
target_compile_definitions(simulation-tests PRIVATE GAVEL_SIM="$<TARGET_FILE:gavel-sim>"
  REGRESSIONS="${CMAKE_CURRENT_SOURCE_DIR}/regressions.txt")
target_link_libraries(simulation-tests PRIVATE gavel-simulation GTest::gmock_main)
add_dependencies(simulation-tests gavel-sim)
gtest_discover_tests(simulation-tests DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT 300)
