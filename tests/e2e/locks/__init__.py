"""Real members keep one holder at a time for clients that use plain HTTP."""
