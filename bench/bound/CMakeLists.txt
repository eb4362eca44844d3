# The baseline server links no module of Gavel, because it shows the limit of the machine itself.
add_executable(gavel-bound main.cc)
gavel_sources(gavel-bound member.cc sockets.cc)
target_include_directories(gavel-bound PRIVATE ${CMAKE_SOURCE_DIR})
