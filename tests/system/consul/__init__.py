"""Consul itself, its clients, Patroni, and imports from other services."""
