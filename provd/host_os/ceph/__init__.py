"""Stops and restores the Ceph services of one node, and waits until Ceph is healthy.

The steps that use this are in `provd.cluster.ceph`. Whether a node is ok to stop for the cluster as a whole
is decided in `provd.cluster.ok_to_stop`.
"""
