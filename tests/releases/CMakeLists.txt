# Members of the release beside those of this build.
add_test(NAME releases-mixed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> mixed)
set_tests_properties(releases-mixed PROPERTIES TIMEOUT 300 LABELS cluster SKIP_RETURN_CODE 77)
