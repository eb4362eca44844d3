pkg_check_modules(TOMLPP REQUIRED IMPORTED_TARGET tomlplusplus)

gavel_module(cli gavel-base gavel-doctor gavel-net gavel-tls)
target_link_libraries(gavel-cli PRIVATE nlohmann_json::nlohmann_json CLI11::CLI11 PkgConfig::TOMLPP)
# The CLI mostly waits for the network, so more optimisation would only slow down the build.
target_compile_options(gavel-cli PRIVATE $<$<CONFIG:Release>:-Os>)
gavel_precompile(gavel-cli <CLI/CLI.hpp> <nlohmann/json.hpp>)
target_compile_definitions(gavel-cli PRIVATE GAVEL_VERSION="${PROJECT_VERSION}"
  GAVEL_DATE="${GAVEL_DATE}")

add_executable(gavel main.cc)
target_link_libraries(gavel PRIVATE gavel-cli)
