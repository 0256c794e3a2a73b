"""Handles a dead node: forecasts its loss, rescues its guests, replaces it and returns the guests.

The move of a running node to new hardware and the repair of unfinished steps are here too. The search for a
dead node's disks and backups is in `provd/cluster/dead_node`, and backups of provd itself are in
`provd/admin/self_backup`.
"""
