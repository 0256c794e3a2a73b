"""Reads and judges a system that the owner has installed."""
