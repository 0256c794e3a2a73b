"""Bringing the guests of a dead member up on the other members."""
