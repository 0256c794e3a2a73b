"""Restores a cluster from a backup of /etc/pve when none of its nodes is left.

The replacement that uses this is in `recovery/replace`. A host that still has a cluster joins it in
`cluster/join`.
"""
