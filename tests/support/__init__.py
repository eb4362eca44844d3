"""Fixtures that any test may use."""
