"""Checks whether a node is really dead, and finds out how each of its guests can be recovered.

Nothing here changes the cluster. Moving, restoring and starting guests is in `cluster/guests`, and the rescue
and the replacement themselves are in `recovery`.
"""
