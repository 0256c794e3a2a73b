"""The commands that show health and alerts: `provd status` and `provd attention`.

`provd cluster status` is in `provd/cli/cluster`, and the alerting itself in `provd/monitoring`.
"""
