gavel_module(api gavel-base gavel-doctor gavel-core gavel-net gavel-tls)
gavel_module_private(api nlohmann_json::nlohmann_json gavel-toml PkgConfig::YAML)

# docs/openapi.yaml is the contract; the daemon serves it as YAML and as JSON.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(OPENAPI ${CMAKE_SOURCE_DIR}/docs/openapi.yaml)
set(OPENAPI_CC ${CMAKE_CURRENT_BINARY_DIR}/openapi.cc)
add_custom_command(
  OUTPUT ${OPENAPI_CC}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/embed_openapi.py ${OPENAPI} ${OPENAPI_CC}
  DEPENDS ${OPENAPI} ${CMAKE_CURRENT_SOURCE_DIR}/embed_openapi.py
  COMMENT "Embedding docs/openapi.yaml")
target_sources(gavel-api PRIVATE ${OPENAPI_CC})
set_source_files_properties(${OPENAPI_CC} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)

file(GLOB UI_FILES CONFIGURE_DEPENDS ui/*.html ui/*.css ui/*.js)
set(UI_CC ${CMAKE_CURRENT_BINARY_DIR}/web_ui_files.cc)
add_custom_command(
  OUTPUT ${UI_CC}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/embed_ui.py ${UI_CC} ${UI_FILES}
  DEPENDS ${UI_FILES} ${CMAKE_CURRENT_SOURCE_DIR}/embed_ui.py
  COMMENT "Embedding api/ui")
target_sources(gavel-api PRIVATE ${UI_CC})
