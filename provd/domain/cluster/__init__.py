"""Models and rules of a Proxmox VE cluster: nodes, quorum, corosync links and configuration backups.

The code that reads a cluster is in `provd/proxmox`, and the code that changes one is in `provd/cluster`.
"""
