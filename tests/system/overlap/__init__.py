"""The overlap campaign: while one job works under a lock, no other does (docs/testing.md)."""
