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

# The minimal members serve each of their rows without an error.
add_test(NAME neighbours-bound COMMAND ${CMAKE_SOURCE_DIR}/bench/compare --systems bound --keys 1000
  --scenarios put,get,lock,handoff,watch --duration 200ms --bin $<TARGET_FILE_DIR:gavel-bound>
  --dir ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(neighbours-bound PROPERTIES TIMEOUT 120 LABELS cluster
  PASS_REGULAR_EXPRESSION "handoff 16 +/s +[0-9].*watch 1000 +/s +[0-9]" FAIL_REGULAR_EXPRESSION "Traceback|note:")

# The load outlasts the restarts of a follower.
add_test(NAME neighbours-restarts COMMAND ${CMAKE_SOURCE_DIR}/bench/compare --systems gavel
  --scenarios restart --restart-keys 1000 --restart-value-size 1000 --kills 2 --between-kills 0.3
  --bin $<TARGET_FILE_DIR:gaveld> --dir ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(neighbours-restarts PROPERTIES TIMEOUT 120 LABELS cluster
  PASS_REGULAR_EXPRESSION "under full load, longest +s +[0-9]" FAIL_REGULAR_EXPRESSION "Traceback")

# A small fleet contends for locks through two leader kills, and no lock has two holders.
add_test(NAME neighbours-fleet COMMAND ${CMAKE_SOURCE_DIR}/bench/sustained fleet --clients 80 --watchers 8
  --interval 1s --duration 5s --bin $<TARGET_FILE_DIR:gaveld> --dir ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(neighbours-fleet PROPERTIES TIMEOUT 120 LABELS cluster
  PASS_REGULAR_EXPRESSION "including the wait: [1-9].*wrong events 0,.*two holders 0, stale tokens 0, repeated puts 0,"
  FAIL_REGULAR_EXPRESSION "Traceback")

add_test(NAME neighbours-pause-causes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pause_causes.py)
