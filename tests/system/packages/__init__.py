"""The installed files, the Debian packages and the container image."""
