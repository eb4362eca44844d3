"""Consul's API."""
