# Members of the release beside those of this build, and the directories that the release wrote.
add_library(wall-clock MODULE wall_clock.cc)
set_target_properties(wall-clock PROPERTIES PREFIX ""
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_compile_options(wall-clock PRIVATE -fno-sanitize=all)
target_link_options(wall-clock PRIVATE -fno-sanitize=all)

foreach(part mixed rolling directories archive)
  add_test(NAME releases-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(releases-${part} PROPERTIES TIMEOUT 900 LABELS cluster COST 40 SKIP_RETURN_CODE 77)
endforeach()
