"""These tests cover the client libraries for Python, JavaScript, Go and Java."""
