# The generator and the bound are to cost as little as they can.
add_compile_options(-U_FORTIFY_SOURCE -fno-stack-protector)

gavel_room(load gavel-base gavel-asio gavel-tls nlohmann_json::nlohmann_json CLI11::CLI11)
add_executable(gavel-bench main.cc)
target_link_libraries(gavel-bench PRIVATE gavel-load)
add_subdirectory(bound)
