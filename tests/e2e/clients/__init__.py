"""The client libraries for Python, JavaScript and Go."""
