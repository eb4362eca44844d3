"""These tests compare random operations with models that follow the manual."""
