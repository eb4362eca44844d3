# TLS on real members, held to Python's client, curl, openssl(1) and sslscan.
foreach(part clients tool files revoking members moving)
  add_test(NAME wires-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(wires-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 20)
endforeach()
