"""Joins a newly installed host to the cluster, and gives it the cluster's package versions and its votes.

The first node has nothing to join: see `cluster/create` and `cluster/last_node`. The installation itself is
in `provisioning`.
"""
