"""Partitions, address changes and DNS failures."""
