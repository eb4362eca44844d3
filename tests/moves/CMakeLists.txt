# Real members on hosts whose addresses change and whose links are cut.
foreach(part moving leaving names cuts campaign)
  add_test(NAME moves-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(moves-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 50 SKIP_RETURN_CODE 77)
endforeach()
