"""These end-to-end tests run real members on loopback, without privileges."""
