"""Random operations, compared with models that follow the manual."""
