# These programs generate and replay the recordings of each format level.
add_executable(gavel-play play.cc)
add_executable(gavel-draw)
gavel_sources(gavel-draw draw/main.cc draw/drawn.cc draw/written.cc draw/deduplication.cc
  draw/change_log.cc draw/long_names.cc draw/tenants.cc
  ../../unit/statemachine/chance.cc ../../unit/statemachine/chance_access.cc)
foreach(program gavel-play gavel-draw)
  target_link_libraries(${program} PRIVATE gavel-proto)
  target_compile_options(${program} PRIVATE $<$<CONFIG:Release>:-O0 -g0>)
endforeach()
