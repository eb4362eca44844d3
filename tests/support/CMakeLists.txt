gavel_module(test-support)
target_compile_definitions(gavel-test-support PRIVATE
  SOURCE_FOLDER="${CMAKE_SOURCE_DIR}" BUILD_FOLDER="${CMAKE_BINARY_DIR}")

add_subdirectory(preload)
