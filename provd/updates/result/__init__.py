"""Looks at a node, to learn what an update has changed."""
