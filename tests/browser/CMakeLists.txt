# The page, in Chromium.
foreach(part locking changing failing signing_in crowding)
  add_test(NAME browser-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  # A browser keeps two processors busy, beside which other tests would miss their times.
  set_tests_properties(browser-${part} PROPERTIES TIMEOUT 900 LABELS cluster COST 60 PROCESSORS 2)
endforeach()
add_test(NAME browser-lines COMMAND node --test ${CMAKE_CURRENT_SOURCE_DIR}/lines_test.mjs)
