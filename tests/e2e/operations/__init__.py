"""These tests cover bootstrap, outages, backups and rolling restarts."""
