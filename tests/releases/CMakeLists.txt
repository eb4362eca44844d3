# Members of the releases beside those of this build, and the directories that the releases wrote.
gavel_preload(wall-clock wall_clock.cc)

foreach(part mixed retries tools rolling rise mishaps clocks directories kept archive)
  add_test(NAME releases-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(releases-${part} PROPERTIES TIMEOUT 900 LABELS cluster COST 40 SKIP_RETURN_CODE 77)
endforeach()
