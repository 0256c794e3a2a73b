"""Locks a dead member out of its cluster, and finds what is left of its guests."""
