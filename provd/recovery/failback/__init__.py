"""Brings rescued guests back to their node."""
