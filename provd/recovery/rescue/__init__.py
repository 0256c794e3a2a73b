"""Plans and starts the rescue of a dead node's guests onto the other nodes.

The search for their disks and backups is in `provd/cluster/dead_node`, the code that restores and starts them
is in `provd/cluster/guests`, and their later return is in `provd/recovery/failback`.
"""
