find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(Protobuf 3.21 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(CLI11 2.1 REQUIRED)
find_package(OpenSSL 3 REQUIRED)
# Abseil provides the B-tree. Only a build with sanitizers calls its compiled libraries.
find_package(absl REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

# Asio and Beast are compiled once, in cmake/asio.cc. All other files see only their declarations.
add_library(gavel-asio STATIC ${CMAKE_SOURCE_DIR}/cmake/asio.cc)
target_compile_definitions(gavel-asio PUBLIC
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
# Beast 1.81 asserts that five bytes of a last chunk have arrived, although it handles fewer
# correctly. A peer must not be able to abort the program by how it splits its data.
target_compile_definitions(gavel-asio PRIVATE BOOST_DISABLE_ASSERTS)
target_link_libraries(gavel-asio PUBLIC Boost::headers Threads::Threads)

# With jemalloc, a command takes a seventh less time than with the C library's allocator, and needs
# no more memory (docs/performance.md). Sanitizers have their own allocators.
function(gavel_allocator program)
  if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
    target_link_libraries(${program} PRIVATE PkgConfig::JEMALLOC)
  endif()
endfunction()
