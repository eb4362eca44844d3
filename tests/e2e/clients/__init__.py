"""These tests cover the client libraries for Python, JavaScript and Go."""
