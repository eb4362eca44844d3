"""These tests run programs from conda-forge, each in a network namespace that has only loopback."""
