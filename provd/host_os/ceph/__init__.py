"""Stops and restores the Ceph services of one node, and waits until Ceph is healthy.

Whether a node is ok to stop for the cluster as a whole is decided in `provd.cluster.ok_to_stop`.
"""
