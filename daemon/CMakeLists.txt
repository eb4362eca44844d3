gavel_module(daemon gavel-core gavel-persistence gavel-api gavel-net)
gavel_module_private(daemon PkgConfig::SYSTEMD gavel-toml CLI11::CLI11
  nlohmann_json::nlohmann_json)
gavel_precompile(gavel-daemon <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>)
target_compile_definitions(gavel-daemon PRIVATE GAVEL_VERSION="${PROJECT_VERSION}"
  GAVEL_DATE="${GAVEL_DATE}")

add_executable(gaveld main.cc)
target_link_libraries(gaveld PRIVATE gavel-daemon)
gavel_allocator(gaveld)
