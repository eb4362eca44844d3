gavel_module(core gavel-base gavel-paxos gavel-statemachine gavel-proto)
