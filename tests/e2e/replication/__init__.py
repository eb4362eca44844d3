"""Members whose links are slow."""
