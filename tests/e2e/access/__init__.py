"""These tests cover identities, tokens, policies and the audit log."""
