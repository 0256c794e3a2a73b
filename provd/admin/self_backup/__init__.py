"""Backups of provd: encrypted copies of its state on the nodes or in a directory, and the restore from one.

The recovery of a dead node is in `provd.recovery`, and the configuration backups of nodes are in
`provd.host_os.config_backup`.
"""
