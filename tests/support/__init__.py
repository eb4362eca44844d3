"""This package holds the fixtures that any test may use."""
