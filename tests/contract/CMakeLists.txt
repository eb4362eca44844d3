# The contract, docs/openapi.yaml. scripts/setup installs what these tests need from npm.
add_test(NAME openapi-lint COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/lint.mjs)
add_test(NAME openapi-judge COMMAND node --test ${CMAKE_CURRENT_SOURCE_DIR}/judge_test.mjs)
add_test(NAME http-reference COMMAND ${CMAKE_SOURCE_DIR}/api/http_reference.py --check)
if(TARGET gavel AND TARGET gaveld)
  add_test(NAME openapi-requests
    COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/drive.mjs $<TARGET_FILE:gavel>)
  set_tests_properties(openapi-requests PROPERTIES TIMEOUT 240 LABELS cluster)
endif()
