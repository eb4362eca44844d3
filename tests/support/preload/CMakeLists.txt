# These libraries are for LD_PRELOAD. They have no sanitizer, because released programs load them
# too.
function(gavel_preload name source)
  add_library(${name} MODULE ${source})
  set_target_properties(${name} PROPERTIES PREFIX ""
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  target_compile_options(${name} PRIVATE -fno-sanitize=all)
  target_link_options(${name} PRIVATE -fno-sanitize=all)
endfunction()

gavel_preload(disk-seam seam.cc)
gavel_preload(large-pages large_pages.cc)
gavel_preload(wall-clock wall_clock.cc)
