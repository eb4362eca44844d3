# Built by the preset "fuzz" alone. Of cli/ and daemon/ it takes single files: the rest of these
# rooms would double the time of the build.
find_package(GTest 1.12 REQUIRED)
file(GLOB targets CONFIGURE_DEPENDS *.cc)
set(borrowed
  cli/client/credentials.cc cli/common/duration.cc cli/client/endpoint.cc cli/files/input.cc cli/common/json.cc
  cli/common/rfc3339.cc cli/files/saved_json.cc cli/client/sse.cc cli/common/text.cc cli/client/token_file.cc core/membership/roster.cc
  daemon/startup/bootstrap.cc daemon/config/options.cc daemon/node/backup.cc daemon/peers/frame.cc
  daemon/undecodable.cc)
set(helpers api/contract.cc api/desk.cc api/fake_gateway.cc persistence/scratch.cc
  statemachine/chance.cc statemachine/chance_access.cc)
list(TRANSFORM borrowed PREPEND ${CMAKE_SOURCE_DIR}/)
list(TRANSFORM helpers PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)
set(rooms gavel-api gavel-net gavel-persistence nlohmann_json::nlohmann_json)

add_library(fuzz-borrowed STATIC)
gavel_sources(fuzz-borrowed ${borrowed})
target_compile_definitions(fuzz-borrowed PRIVATE GAVEL_VERSION="${PROJECT_VERSION}")
target_link_libraries(fuzz-borrowed PUBLIC ${rooms})

add_library(fuzz-helpers STATIC)
gavel_sources(fuzz-helpers ${helpers})
target_link_libraries(fuzz-helpers PUBLIC ${rooms} GTest::gtest)

add_executable(gavel-fuzz)
gavel_sources(gavel-fuzz ${targets})
target_link_libraries(gavel-fuzz PRIVATE fuzz-borrowed fuzz-helpers)
target_link_options(gavel-fuzz PRIVATE -fsanitize=fuzzer)
# The fuzzer is to explore the product, not its judges.
target_compile_options(fuzz-helpers PRIVATE -fno-sanitize=fuzzer-no-link,undefined)
target_compile_options(gavel-fuzz PRIVATE -fno-sanitize=fuzzer-no-link,undefined)
