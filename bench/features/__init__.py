"""The table, the jobs and the drivers of bench/breadth."""
