"""The tables for recovering from a dead node: forecasts, replacements, moves and the failback of guests.

The operations themselves are in `provd/recovery`. The tables for backups of provd are in `provd/store/admin`.
"""
