gavel_module(paxos gavel-base)
