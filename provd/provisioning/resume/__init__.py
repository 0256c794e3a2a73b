"""Keeps a provd with an old state from repeating what has happened since."""
