# Warnings are disabled for the generated code. Only the .cc files of proto/ include it.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
add_library(gavel-schemas STATIC)
foreach(schema ${schemas})
  get_filename_component(stem ${schema} NAME_WE)
  set(out ${CMAKE_BINARY_DIR}/generated/proto/${stem})
  add_custom_command(
    OUTPUT ${out}.pb.cc ${out}.pb.h
    COMMAND protobuf::protoc --cpp_out=${CMAKE_BINARY_DIR}/generated -I ${CMAKE_SOURCE_DIR} ${schema}
    DEPENDS ${schemas})
  target_sources(gavel-schemas PRIVATE ${out}.pb.cc ${out}.pb.h)
endforeach()
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/generated)
target_compile_options(gavel-schemas PRIVATE -w)
target_include_directories(gavel-schemas SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(gavel-schemas PUBLIC protobuf::libprotobuf)

gavel_module(proto gavel-base gavel-alarms gavel-paxos gavel-statemachine)
gavel_module_private(proto gavel-schemas)
