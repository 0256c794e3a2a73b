"""The commands for updates, reboots and maintenance of nodes, with their schedule and history.

The operations are in `provd/updates`. `provd cluster rollout` is in `provd/cli/cluster`.
"""
