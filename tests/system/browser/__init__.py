"""The web UI and the JavaScript client in Chromium."""
