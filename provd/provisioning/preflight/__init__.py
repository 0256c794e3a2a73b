"""Collects the facts about a host and checks whether it can be rebuilt, before anything is erased.

The single checks are in `checks`. Whether the cluster can do without a node is decided in
`cluster/ok_to_stop`, and the rebuild itself is in `provisioning/rebuild`.
"""
