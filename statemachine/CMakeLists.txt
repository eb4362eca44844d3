gavel_room(statemachine gavel-base absl::btree)
