"""The benchmark programs run and report."""
