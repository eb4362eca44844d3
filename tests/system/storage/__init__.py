"""Full file systems and memory limits."""
