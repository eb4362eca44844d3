gavel_room(core gavel-base gavel-paxos gavel-statemachine gavel-proto)
