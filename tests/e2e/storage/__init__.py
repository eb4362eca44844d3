"""These tests cover disks that fail, stall or lose power."""
