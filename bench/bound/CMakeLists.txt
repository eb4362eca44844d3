# It links nothing of Gavel: it shows what the machine can do without.
add_executable(gavel-bound main.cc)
gavel_sources(gavel-bound member.cc wire.cc)
target_include_directories(gavel-bound PRIVATE ${CMAKE_SOURCE_DIR})
