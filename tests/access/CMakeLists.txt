# Identities, tokens and policies on real members.
foreach(part routes streams switching tokens joining audit restoring tool leaks released full)
  add_test(NAME access-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(access-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 15 SKIP_RETURN_CODE 77)
endforeach()
