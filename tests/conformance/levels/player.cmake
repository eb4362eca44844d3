# This file is injected into the build of a level's commit, which has no player or an older one.
add_executable(level-play ${CMAKE_CURRENT_LIST_DIR}/play.cc)
set_target_properties(level-play PROPERTIES CXX_STANDARD 20
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
target_include_directories(level-play PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(level-play PRIVATE gavel-proto)
