"""The commands for a dead node: forecast, rescue, failback and replacement, and the move to new hardware.

The operations are in `provd/recovery`. The commands for backups of provd itself are in `provd/cli/admin`.
"""
