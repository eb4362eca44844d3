# `gavel cert`, held to openssl(1) and to real handshakes.
foreach(part making reading)
  add_test(NAME certificates-${part}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gavel> ${part})
  set_tests_properties(certificates-${part} PROPERTIES TIMEOUT 300)
endforeach()
