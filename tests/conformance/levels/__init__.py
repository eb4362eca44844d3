"""What commands did at each format level, replayed by this build."""
