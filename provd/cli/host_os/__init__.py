"""The commands for the configuration backups and archived files of a node.

Making and restoring them is in `provd/host_os`. Backups of provd itself are in `provd/cli/admin`.
"""
