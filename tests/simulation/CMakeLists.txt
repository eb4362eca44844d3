# A seed reproduces a run only at the same commit, so each run prints the commit.
set(COMMIT_CC ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
add_custom_target(commit BYPRODUCTS ${COMMIT_CC}
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${CMAKE_SOURCE_DIR} -D INTO=${COMMIT_CC}
    -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)

# The simulator is a library, so that gavel-sim and its tests can share it.
gavel_module(simulation gavel-core)
target_sources(gavel-simulation PRIVATE ${COMMIT_CC})
add_dependencies(gavel-simulation commit)

add_executable(gavel-sim main.cc)
target_link_libraries(gavel-sim PRIVATE gavel-simulation)
gavel_allocator(gavel-sim)

gavel_test_binary(simulation-tests *_test.cc gavel-simulation OPTIMISED FULL *
  WITH ../unit/statemachine/chance.cc ../unit/statemachine/chance_access.cc
    ../unit/statemachine/driver.cc)
add_dependencies(simulation-tests gavel-sim)

add_subdirectory(scenarios)
