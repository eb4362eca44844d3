"""End-to-end tests: real members on loopback, without privileges."""
