"""These tests cover TLS, certificates and the Unix socket."""
