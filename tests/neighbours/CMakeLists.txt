# gavel among other programs.
foreach(part shells processes readers transfers lines starters)
  add_test(NAME neighbours-${part}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(neighbours-${part} PROPERTIES TIMEOUT 300 LABELS cluster SKIP_RETURN_CODE 77)
endforeach()

# Heavy clients beside a small one. A busy machine decides the times, so only the refusals count.
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
  set(for_large_values "--gaveld-options=--election-timeout=8s --request-timeout=60s")
endif()
add_test(NAME neighbours-crowds COMMAND ${CMAKE_SOURCE_DIR}/bench/neighbours large-puts=100 --seconds 3
  --bin $<TARGET_FILE_DIR:gaveld> --dir ${CMAKE_CURRENT_BINARY_DIR} ${for_large_values})
set_tests_properties(neighbours-crowds PROPERTIES TIMEOUT 120 LABELS cluster
  PASS_REGULAR_EXPRESSION "refused 0, .* heavy {\"20" FAIL_REGULAR_EXPRESSION "Traceback")
