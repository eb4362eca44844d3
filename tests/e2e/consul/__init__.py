"""These tests cover Consul's API."""
