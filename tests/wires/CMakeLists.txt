# TLS and the Unix socket on real members, held to Python's client, curl, openssl(1) and sslscan.
foreach(part clients tool named files revoking members moving released local users identities)
  add_test(NAME wires-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(wires-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 20 SKIP_RETURN_CODE 77)
endforeach()
