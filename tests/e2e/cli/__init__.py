"""These tests run gavel with shells, signals, pipes and slow connections."""
