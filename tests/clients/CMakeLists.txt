# The client libraries. Their tests measure parts of short TTLs, which a sanitizer would use up.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  foreach(part holding queueing trying configuring contending plain_http of_python of_javascript installing generated)
    add_test(NAME clients-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
    set_tests_properties(clients-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 50 RESOURCE_LOCK puppets)
  endforeach()
endif()
