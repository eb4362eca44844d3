gavel_module(persistence gavel-base gavel-paxos gavel-statemachine gavel-proto)
gavel_module_private(persistence PkgConfig::LMDB)
