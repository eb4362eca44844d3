gavel_room(statemachine gavel-base)
target_include_directories(gavel-statemachine SYSTEM PUBLIC ${ABSEIL_HEADERS})
