"""Watches whether the nodes of the cluster are online and their pools whole, and says what needs a person."""
