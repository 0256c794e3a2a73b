"""The commands that keep the members of a cluster running."""
