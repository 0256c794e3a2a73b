"""Suspends the replication jobs to a node while it is away, and runs them again afterwards.

The check whether replication lets a node stop is in `cluster/ok_to_stop`. Protecting old volumes from
replication is in `cluster/old_volumes`.
"""
