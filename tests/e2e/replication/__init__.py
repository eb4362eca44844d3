"""These tests cover members whose links are slow."""
