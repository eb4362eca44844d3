"""Identities, tokens, policies and the audit log."""
