"""Returns rescued guests to their original node, and lets the owner decide about their old volumes.

The records and observations of rescued guests are in `provd/cluster/rescued_guests`. The protection of old
volumes from replication is in `provd/cluster/old_volumes`.
"""
