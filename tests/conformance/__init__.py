"""Tests against a specification: the Paxos papers, and the recorded format levels."""
