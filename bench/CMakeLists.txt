# The load generator and the baseline server must use as little CPU time as possible.
add_compile_options(-U_FORTIFY_SOURCE -fno-stack-protector)

add_subdirectory(bound)

# Only the load generator needs nghttp2, so gaveld and gavel build without it.
if(BUILD_TESTING)
  pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
else()
  pkg_check_modules(NGHTTP2 QUIET IMPORTED_TARGET libnghttp2)
endif()
if(NOT NGHTTP2_FOUND)
  message(STATUS "gavel-bench is not available: it needs libnghttp2-dev")
  return()
endif()

gavel_module(load gavel-base gavel-asio gavel-tls nlohmann_json::nlohmann_json CLI11::CLI11 PkgConfig::NGHTTP2)
add_executable(gavel-bench main.cc)
target_link_libraries(gavel-bench PRIVATE gavel-load)
