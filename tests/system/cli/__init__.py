"""gavel under other users, sudo, cron, ssh and systemd."""
