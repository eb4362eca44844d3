"""TLS, certificates and the Unix socket."""
