"""Reads the configuration of a node, and finds the files that no package brings back."""
