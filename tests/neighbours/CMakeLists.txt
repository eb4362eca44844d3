# gavel among other programs.
foreach(part shells processes transfers starters)
  add_test(NAME neighbours-${part}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(neighbours-${part} PROPERTIES TIMEOUT 300 LABELS cluster SKIP_RETURN_CODE 77)
endforeach()
