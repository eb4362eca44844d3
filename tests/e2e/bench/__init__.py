"""These tests check that the benchmark programs run and report their figures."""
