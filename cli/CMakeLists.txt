gavel_module(cli gavel-base gavel-doctor gavel-net gavel-tls)
target_link_libraries(gavel-cli PRIVATE nlohmann_json::nlohmann_json CLI11::CLI11 gavel-toml)
target_include_directories(gavel-cli SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
# The CLI mostly waits for the network, so more optimisation would only slow down the build.
target_compile_options(gavel-cli PRIVATE $<$<CONFIG:Release>:-Os>)
gavel_precompile(gavel-cli <CLI/CLI.hpp> <nlohmann/json.hpp>)
target_compile_definitions(gavel-cli PRIVATE GAVEL_VERSION="${PROJECT_VERSION}"
  GAVEL_DATE="${GAVEL_DATE}")

add_executable(gavel main.cc)
target_link_libraries(gavel PRIVATE gavel-cli)
