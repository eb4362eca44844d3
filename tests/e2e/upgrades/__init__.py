"""These tests run earlier releases and format levels together with this build."""
