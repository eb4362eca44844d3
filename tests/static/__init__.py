"""These tests check the source tree, and start no member."""
