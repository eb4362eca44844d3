# Consul's clients and Consul itself against real members.
add_test(NAME consul-prepare COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/prepare)
set_tests_properties(consul-prepare PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 FIXTURES_SETUP consul)
foreach(part recorded compared together rights surviving libraries coordinating postgres importing)
  add_test(NAME consul-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(consul-${part} PROPERTIES TIMEOUT 600 LABELS cluster SKIP_RETURN_CODE 77 COST 50)
endforeach()
set_tests_properties(consul-compared consul-coordinating consul-importing consul-postgres PROPERTIES
  FIXTURES_REQUIRED consul)
