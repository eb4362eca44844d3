"""Prometheus, nginx and haproxy."""
