"""These tests run only in the long tier."""
