"""Checks whether a host can be rebuilt, before anything is erased."""
