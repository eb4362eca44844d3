# The procedures of the pages, on machines with systemd. A sanitizer does not run in the unit's sandbox.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  foreach(scenario one-member by-hand moves full-disk replacement service lost-directory recovery upgrade
      secure)
    add_test(NAME procedures-${scenario} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_BINARY_DIR} ${scenario})
    set_tests_properties(procedures-${scenario} PROPERTIES TIMEOUT 300 LABELS cluster SKIP_RETURN_CODE 77)
  endforeach()

  foreach(scenario one later upgrade turns)
    add_test(NAME package-${scenario}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_BINARY_DIR} package-${scenario})
    set_tests_properties(package-${scenario} PROPERTIES TIMEOUT 600 LABELS cluster SKIP_RETURN_CODE 77
      FIXTURES_REQUIRED package COST 100)
  endforeach()
  # It measures time.
  set_tests_properties(package-upgrade PROPERTIES RUN_SERIAL ON)
endif()
