"""Saves the cluster's configuration, /etc/pve, in configuration backups, and prepares it for a restore.

It is written back only when no node is left. The steps for that are in `provd.cluster.last_node`.
"""
