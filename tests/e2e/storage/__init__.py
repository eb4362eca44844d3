"""Disks that fail, stall or lose power."""
