"""Reads the cluster as a whole: its nodes, votes, fencing and Ceph."""
