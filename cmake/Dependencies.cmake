find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_path(PROTOZERO_INCLUDE_DIR protozero/varint.hpp REQUIRED)
find_path(MUSTACHE_INCLUDE_DIR kainjow/mustache.hpp REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(CLI11 2.1 REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(absl REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)

# Abseil is linked statically where that is possible. The names of its shared libraries change with
# each version, so they would tie the package to one Debian release. Each part precedes those it uses.
add_library(gavel-abseil INTERFACE)
target_link_libraries(gavel-abseil INTERFACE absl::config)
foreach(part time time_zone civil_time strings strings_internal string_view int128 throw_delegate
    base spinlock_wait raw_logging_internal log_severity)
  if(NOT TARGET absl::${part})
    continue()  # Older versions have fewer parts.
  endif()
  find_library(ABSEIL_${part} NAMES libabsl_${part}.a absl_${part} REQUIRED)
  target_link_libraries(gavel-abseil INTERFACE ${ABSEIL_${part}})
endforeach()

# Asio and Beast are compiled once, in cmake/asio.cc. All other files see only their declarations.
add_library(gavel-asio STATIC ${CMAKE_SOURCE_DIR}/cmake/asio.cc)
target_compile_definitions(gavel-asio PUBLIC
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
# Beast 1.81 asserts that five bytes of a last chunk have arrived, although it handles fewer
# correctly. A peer must not be able to abort the program by how it splits its data.
target_compile_definitions(gavel-asio PRIVATE BOOST_DISABLE_ASSERTS)
target_link_libraries(gavel-asio PUBLIC Boost::headers Threads::Threads)

# The shared toml++ would load a second C++ library next to that of gavel_static_runtime().
find_path(TOMLPP_INCLUDE_DIR toml++/toml.h REQUIRED)
add_library(gavel-toml STATIC ${CMAKE_SOURCE_DIR}/cmake/toml.cc)
target_include_directories(gavel-toml SYSTEM PUBLIC ${TOMLPP_INCLUDE_DIR})
target_compile_definitions(gavel-toml PUBLIC TOML_HEADER_ONLY=0)

# With jemalloc, a command takes a seventh less time than with the C library's allocator, and needs
# no more memory (docs/performance.md). Sanitizers have their own allocators. The shared jemalloc
# would also load a second C++ library.
function(gavel_allocator program)
  if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    find_library(JEMALLOC NAMES libjemalloc_pic.a REQUIRED)
    target_link_libraries(${program} PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,${JEMALLOC}>)
  endif()
endfunction()

# An installed program contains its C++ library, so that it runs on systems whose own GCC is older.
function(gavel_static_runtime program)
  if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    target_link_options(${program} PRIVATE -static-libstdc++ -static-libgcc)
  endif()
endfunction()
