"""Restores the volumes that a guest has lost, beside those that it still has."""
