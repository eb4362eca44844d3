# Only the preset "fuzz" builds this directory.
find_package(GTest 1.12 REQUIRED)
file(GLOB targets CONFIGURE_DEPENDS *.cc)
set(helpers api/contract.cc api/desk.cc api/fake_gateway.cc persistence/scratch.cc
  statemachine/chance.cc statemachine/chance_access.cc)
list(TRANSFORM helpers PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)

add_library(fuzz-helpers STATIC)
gavel_sources(fuzz-helpers ${helpers})
target_link_libraries(fuzz-helpers PUBLIC gavel-cli gavel-daemon nlohmann_json::nlohmann_json
  GTest::gtest)

add_executable(gavel-fuzz)
gavel_sources(gavel-fuzz ${targets})
target_link_libraries(gavel-fuzz PRIVATE fuzz-helpers)
target_link_options(gavel-fuzz PRIVATE -fsanitize=fuzzer)
# Coverage of the product guides the fuzzer, so the test code is not instrumented.
target_compile_options(fuzz-helpers PRIVATE -fno-sanitize=fuzzer-no-link,undefined)
target_compile_options(gavel-fuzz PRIVATE -fno-sanitize=fuzzer-no-link,undefined)
