"""The linters and type checkers of scripts/lint."""
