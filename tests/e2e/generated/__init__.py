"""These tests find every command and route by themselves, and check the rules that hold for all of them."""
