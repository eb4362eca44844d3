"""Data directories that earlier releases wrote."""
