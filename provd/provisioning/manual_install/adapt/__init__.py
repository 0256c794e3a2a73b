"""Gives a system that the owner has installed what provd's own installation would have."""
