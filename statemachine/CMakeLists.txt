gavel_module(statemachine gavel-base)
gavel_module_private(statemachine nlohmann_json::nlohmann_json)
