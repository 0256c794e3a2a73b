"""Makes the volumes that a guest has left on a node immune to its replication jobs and migrations.

While the node is away, no job points at it. When it is back, each volume that has data of its own gets a name
that Proxmox VE never chooses, and so do its replication snapshots. Then the jobs run again.
"""
