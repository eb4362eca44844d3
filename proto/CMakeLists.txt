gavel_module(proto gavel-base gavel-alarms gavel-paxos gavel-statemachine)
target_include_directories(gavel-proto SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
