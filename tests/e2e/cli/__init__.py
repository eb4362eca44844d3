"""gavel with shells, signals, pipes and slow connections."""
