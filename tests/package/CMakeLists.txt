foreach(part founding turns)
  add_test(NAME hosts-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(hosts-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 20)
endforeach()

# The packages have a build of their own, so other presets would only repeat this.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  gavel_preload(large-pages large_pages.cc)
  add_test(NAME hosts-large-pages
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> pages_of_64k)
  set_tests_properties(hosts-large-pages PROPERTIES TIMEOUT 600 LABELS cluster)

  add_test(NAME package-prepare COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/prepare ${CMAKE_BINARY_DIR})
  # Beside other tests that build would slow those that measure time.
  set_tests_properties(package-prepare PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 RUN_SERIAL ON
    FIXTURES_SETUP package COST 1000)
  foreach(tool lintian piuparts)
    add_test(NAME package-${tool}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debian-tools ${CMAKE_BINARY_DIR} ${tool})
    list(APPEND with_package package-${tool})
  endforeach()
  foreach(part image statefulset compose_file)
    add_test(NAME package-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
    list(APPEND with_package package-${part})
  endforeach()
  set_tests_properties(${with_package} PROPERTIES TIMEOUT 600 LABELS cluster SKIP_RETURN_CODE 77
    FIXTURES_REQUIRED package COST 60)
endif()
