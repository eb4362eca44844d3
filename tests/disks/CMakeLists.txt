# Real members on disks that fail, fill up and forget.
gavel_preload(disk-seam seam.cc)

set(seconds_for_a_part 600)
if(seconds_for_a_test GREATER seconds_for_a_part)
  set(seconds_for_a_part ${seconds_for_a_test})
endif()
foreach(part calls power volumes maps shares memory damage files in_place mending installing
    starting stalls slow copies directories remains soak)
  add_test(NAME disks-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE_DIR:gaveld> ${part})
  set_tests_properties(disks-${part} PROPERTIES TIMEOUT ${seconds_for_a_part} LABELS cluster COST 50
    SKIP_RETURN_CODE 77)
endforeach()
