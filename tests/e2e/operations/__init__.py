"""Bootstrap, outages, backups and rolling restarts."""
