# These sources touch every byte of a long list. They are compiled apart, for speed.
set(fast_sources client/sse.cc common/json_view.cc common/text.cc output/table.cc
  output/text_diff.cc output/value.cc)
list(TRANSFORM fast_sources PREPEND cli/ OUTPUT_VARIABLE separate_sources)
list(APPEND GAVEL_SEPARATE_SOURCES ${separate_sources})
gavel_module(cli gavel-base gavel-doctor gavel-net gavel-tls)
target_link_libraries(gavel-cli PRIVATE nlohmann_json::nlohmann_json CLI11::CLI11 gavel-toml)
target_include_directories(gavel-cli SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR} ${MUSTACHE_INCLUDE_DIR})
# The rest mostly waits for the network, so more optimisation would only slow down the build.
target_compile_options(gavel-cli PRIVATE $<$<CONFIG:Release>:-Os>)
set_source_files_properties(${fast_sources} PROPERTIES
  COMPILE_OPTIONS $<$<CONFIG:Release>:-O2> SKIP_PRECOMPILE_HEADERS ON)
gavel_precompile(gavel-cli <CLI/CLI.hpp> <nlohmann/json.hpp>)
target_compile_definitions(gavel-cli PRIVATE GAVEL_VERSION="${PROJECT_VERSION}"
  GAVEL_DATE="${GAVEL_DATE}")

add_executable(gavel main.cc)
target_link_libraries(gavel PRIVATE gavel-cli)
