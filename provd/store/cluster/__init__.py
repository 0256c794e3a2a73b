"""The tables about the cluster: its nodes, provd's access to it, and what operations have changed in it.

The code that changes a cluster is in `provd/cluster`. The tables about guests are in `provd/store/guests`.
"""
