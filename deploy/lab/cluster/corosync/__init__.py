"""Votes and membership: their changes, their history, and the output of `pvecm status`."""
