gavel_module(statemachine gavel-base absl::btree)
