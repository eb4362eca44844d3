# What an operator is told, and the tools that stand around a cluster.
foreach(part truth waiting backups monitoring proxies)
  add_test(NAME operating-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(operating-${part} PROPERTIES TIMEOUT 600 LABELS cluster COST 50)
endforeach()
