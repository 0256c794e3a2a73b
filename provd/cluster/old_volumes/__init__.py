"""Protects the volumes that a guest has left on a node from its replication jobs and migrations.

Only an operation that the owner has confirmed begins this. While the node is away, no job points at it, and
HA ignores the guest. When it is back, each volume that has data of its own gets a name that Proxmox VE never
chooses, and so do its replication snapshots. Then the jobs run again, and HA gets the guest back.

The record of what a rescued guest has left is in `cluster/rescued_guests`, and the check that stopping a node
loses no protected volume is in `cluster/ok_to_stop`.
"""
