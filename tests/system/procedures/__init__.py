"""The manual's procedures, on machines with systemd."""
