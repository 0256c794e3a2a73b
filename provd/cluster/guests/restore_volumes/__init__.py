"""Plans and builds the commands that restore a guest's lost volumes beside those that it still has.

Running them is in `cluster/guests/restore.py`, and the search for a backup is in `cluster/dead_node`.
"""
