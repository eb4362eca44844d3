"""Checks of the source tree that start no member."""
